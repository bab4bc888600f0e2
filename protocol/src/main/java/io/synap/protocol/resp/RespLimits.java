package io.synap.protocol.resp;

/**
 * The maximum sizes of a request.
 *
 * @param argumentsMax arguments of one request, the command's name included
 * @param bulkBytesMax bytes of one argument
 * @param inlineBytesMax bytes of a line: an inline request, or a line with a count or a length
 * @param requestBytesMax bytes of a whole request that is still arriving
 */
public record RespLimits(int argumentsMax, int bulkBytesMax, int inlineBytesMax, int requestBytesMax) {
    public static final int ARGUMENTS_MAX_DEFAULT = 1024 * 1024;
    public static final int INLINE_BYTES_MAX_DEFAULT = 64 * 1024;
    /** The bytes allowed in a request beside its largest argument. */
    private static final int REQUEST_BYTES_BESIDE = 256 * 1024 * 1024;

    /** The default limits for values up to this size. */
    public static RespLimits forValues(int valueBytesMax) {
        long request = Math.min(Integer.MAX_VALUE - 64, (long) valueBytesMax + REQUEST_BYTES_BESIDE);
        return new RespLimits(ARGUMENTS_MAX_DEFAULT, valueBytesMax, INLINE_BYTES_MAX_DEFAULT, (int) request);
    }
}
