/** The named commands that are executed as commands of the Redis protocol, as data for the server and its clients. */
@NullMarked
package io.synap.protocol.table;

import org.jspecify.annotations.NullMarked;
