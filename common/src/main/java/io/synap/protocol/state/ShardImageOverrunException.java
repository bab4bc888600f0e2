package io.synap.protocol.state;

import java.io.IOException;
import java.io.Serial;

/**
 * The shard changed faster than its image was read, so the image was cancelled. Nothing is damaged; the image can be
 * started again.
 */
public final class ShardImageOverrunException extends IOException {
    @Serial
    private static final long serialVersionUID = 1;

    public ShardImageOverrunException(String message) {
        super(message);
    }
}
