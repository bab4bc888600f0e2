package io.synap.extension.command;

import io.synap.client.error.SynapClientException;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.util.stream.Stream;

/** Maps a failed room call to the error for the command's caller. Stateless. */
public final class StorageErrorMapper {
    private StorageErrorMapper() {}

    /** Server errors keep their code. Client-side errors map to a code that indicates whether a retry is safe. */
    public static SynapException of(SynapClientException failed) {
        ErrorCode code = Stream.of(ErrorCode.values())
                .filter(failed::is)
                .findFirst()
                .orElse(
                        switch (failed.kind()) {
                            case UNAVAILABLE -> ErrorCode.OVERLOADED;
                            case INDETERMINATE -> ErrorCode.DURABILITY_UNKNOWN;
                            case INVALID, REJECTED, FAULT -> ErrorCode.INTERNAL;
                        });
        return withoutRedirect(new SynapException(code, failed.detail()));
    }

    /** Replaces MOVED by SHARD_MOVING, because a handler cannot be forwarded once it has started. Other errors stay. */
    public static SynapException withoutRedirect(SynapException error) {
        return error.code() == ErrorCode.MOVED ? new SynapException(ErrorCode.SHARD_MOVING) : error;
    }
}
