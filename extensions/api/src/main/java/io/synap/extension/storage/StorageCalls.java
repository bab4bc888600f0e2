package io.synap.extension.storage;

import io.synap.client.error.SynapClientException;
import io.synap.protocol.error.ErrorCode;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Helpers for expected errors and pagination in blocking room and queue calls. Stateless. */
public final class StorageCalls {
    private StorageCalls() {}

    /** The result of a call; empty if it fails with this error. */
    public static <T> Optional<T> find(ErrorCode expectedError, Supplier<T> call) {
        try {
            return Optional.of(call.get());
        } catch (SynapClientException e) {
            if (!e.is(expectedError)) {
                throw e;
            }
            return Optional.empty();
        }
    }

    /** Runs the calls and returns false if they fail with the expected error. */
    public static boolean runIgnoring(ErrorCode expectedError, Runnable calls) {
        return find(expectedError, () -> {
                    calls.run();
                    return true;
                })
                .isPresent();
    }

    /** Streams pages lazily, so that only one is on the heap at a time. */
    public static <P> Stream<P> pages(P first, Function<P, Optional<P>> next) {
        return Stream.iterate(Optional.of(first), Optional::isPresent, page -> page.flatMap(next))
                .map(Optional::orElseThrow);
    }
}
