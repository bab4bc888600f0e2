package io.synap.server.core.value;

import io.synap.engine.memory.LargeValueHandle;

/**
 * Copies a large value slice by slice, after checking whether it is UTF-8 if its format depends on that. Confined to its
 * owner. It never copies more than one slice at a time.
 */
final class LargeValueSlicer {
    /** A multiple of three, so that only the last slice needs padding in base64. */
    private static final int SLICE_BYTES = 48 * 1024;
    /** The slices read per call of {@link #check}. */
    private static final int CHECKED_PER_STEP = 16;

    private final LargeValueHandle value;
    private final NativeByteString slice = new NativeByteString();
    private int state = Utf8.ACCEPT;
    private int checked;
    private int position;

    LargeValueSlicer(LargeValueBody body) {
        value = body.value();
        checked = body.form() == LargeValueBody.Form.TEXT ? 0 : value.length();
    }

    /** Checks the next slices. Returns false, without any work, when the check is complete. */
    boolean check() {
        if (isChecked()) {
            return false;
        }
        for (int i = 0; i < CHECKED_PER_STEP && !isChecked(); i++) {
            int length = copy(checked);
            state = Utf8.check(state, slice.address(), length);
            checked += length;
        }
        return true;
    }

    private boolean isChecked() {
        return checked >= value.length() || state == Utf8.REJECT;
    }

    boolean isText() {
        return state == Utf8.ACCEPT;
    }

    boolean hasNext() {
        return position < value.length();
    }

    /** The next slice; valid until the next call. */
    NativeByteString next() {
        position += copy(position);
        return slice;
    }

    /** The bytes that {@link #next} has returned. */
    int position() {
        return position;
    }

    private int copy(int from) {
        int length = Math.min(SLICE_BYTES, value.length() - from);
        value.copy(from, length, slice.reserve(length));
        return length;
    }
}
