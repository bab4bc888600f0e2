package io.synap.extension.storage;

import io.synap.client.error.SynapClientException;
import io.synap.protocol.error.ErrorCode;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Expected errors and pagination of blocking calls on rooms and queues. Stateless. */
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

    /** Makes calls for which one error means that there is nothing to do. Returns false after that error. */
    public static boolean runIgnoring(ErrorCode expectedError, Runnable calls) {
        return find(expectedError, () -> {
                    calls.run();
                    return true;
                })
                .isPresent();
    }

    /** Reads each further page when it is needed, so one page is on the heap at a time. */
    public static <P> Stream<P> pages(P first, Function<P, Optional<P>> next) {
        return Stream.iterate(Optional.of(first), Optional::isPresent, page -> page.flatMap(next))
                .map(Optional::orElseThrow);
    }
}
