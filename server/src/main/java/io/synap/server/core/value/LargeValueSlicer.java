package io.synap.server.core.value;

import io.synap.engine.memory.LargeValueHandle;

/**
 * Copies a large value slice by slice, after checking whether it is UTF-8 if its format depends on that. Confined to its
 * owner. It never copies more than one slice at a time.
 */
final class LargeValueSlicer {
    /** A multiple of three, so that only the last slice needs padding in base64. */
    private static final int SLICE_BYTES = 48 * 1024;
    /** The number of slices that one call of {@link #checkNextSlices} reads. */
    private static final int SLICES_PER_CHECK = 16;

    private final LargeValueHandle value;
    private final NativeByteString slice = new NativeByteString();
    private int utf8State = Utf8.ACCEPT;
    private int checkedBytes;
    private int position;

    LargeValueSlicer(LargeValueBody body) {
        value = body.value();
        checkedBytes = body.form() == LargeValueBody.Form.TEXT ? 0 : value.length();
    }

    /** Advances the UTF-8 check by one step. Returns false, without any work, if the check was already complete. */
    boolean checkNextSlices() {
        if (isCheckComplete()) {
            return false;
        }
        for (int i = 0; i < SLICES_PER_CHECK && !isCheckComplete(); i++) {
            int length = copySlice(checkedBytes);
            utf8State = Utf8.check(utf8State, slice.address(), length);
            checkedBytes += length;
        }
        return true;
    }

    private boolean isCheckComplete() {
        return checkedBytes >= value.length() || utf8State == Utf8.REJECT;
    }

    boolean isText() {
        return utf8State == Utf8.ACCEPT;
    }

    boolean hasNext() {
        return position < value.length();
    }

    /** The next slice; valid until the next call. */
    NativeByteString next() {
        position += copySlice(position);
        return slice;
    }

    /** The bytes that {@link #next} has returned. */
    int position() {
        return position;
    }

    private int copySlice(int from) {
        int length = Math.min(SLICE_BYTES, value.length() - from);
        value.copy(from, length, slice.reserve(length));
        return length;
    }
}
