/** Tables that map JSON commands to Redis commands, shared by the server and its clients. */
@NullMarked
package io.synap.protocol.table;

import org.jspecify.annotations.NullMarked;
