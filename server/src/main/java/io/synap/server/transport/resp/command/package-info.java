/**
 * The RESP commands that belong to no data family: connections, transactions, ACL, replication and server
 * administration. Start with {@code RespServerFamily}.
 */
@NullMarked
package io.synap.server.transport.resp.command;

import org.jspecify.annotations.NullMarked;
