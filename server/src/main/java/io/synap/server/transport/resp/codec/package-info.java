/**
 * The request and reply buffers of the Redis protocol in native memory, and the RESP2 and RESP3 encoder. Start with
 * {@code RespReplyEncoder}.
 */
@NullMarked
package io.synap.server.transport.resp.codec;

import org.jspecify.annotations.NullMarked;
