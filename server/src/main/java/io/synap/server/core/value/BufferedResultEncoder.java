package io.synap.server.core.value;

import io.netty.buffer.ByteBuf;

/** An encoder that keeps its bytes in memory. Confined to its owner, which can reuse it after {@link #clear}. */
public interface BufferedResultEncoder extends ResultEncoder {
    /** Removes the content. Also releases the memory if it is unusually large. */
    void clear();

    /** An independent copy, to which the caller can continue to write. */
    BufferedResultEncoder copy();

    /** Appends the content to the target. */
    void copyTo(ByteBuf target);

    /** The size that {@link #copyTo} appends. */
    default int copiedBytes() {
        return size();
    }
}
