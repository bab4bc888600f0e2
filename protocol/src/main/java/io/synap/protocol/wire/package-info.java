/** Reads the protobuf frames of WebSocket connections, for the server and the Java client. */
@NullMarked
package io.synap.protocol.wire;

import org.jspecify.annotations.NullMarked;
