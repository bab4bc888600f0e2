package io.synap.protocol.resp;

/**
 * The maximum sizes of a request.
 *
 * @param argumentsMax arguments of one request, the command's name included
 * @param bulkBytesMax bytes of one argument
 * @param inlineBytesMax bytes of a line: an inline request, or a line with a count or a length
 * @param requestBytesMax bytes of a whole request that is still arriving
 */
public record RespLimits(int argumentsMax, int bulkBytesMax, int inlineBytesMax, int requestBytesMax) {}
