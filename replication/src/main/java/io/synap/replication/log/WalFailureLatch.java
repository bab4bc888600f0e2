package io.synap.replication.log;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The first failure of the log, which is final. Thread-safe. */
final class WalFailureLatch {
    private volatile @Nullable Throwable cause;

    // Guarded by this.
    private final List<Consumer<Throwable>> listeners = new ArrayList<>();

    boolean isSet() {
        return cause != null;
    }

    @Nullable
    Throwable cause() {
        return cause;
    }

    /** Sets the failure; later failures are ignored. */
    void set(Throwable failure) {
        List<Consumer<Throwable>> toNotify;
        synchronized (this) {
            if (cause != null) {
                return;
            }
            cause = failure;
            toNotify = List.copyOf(listeners);
        }
        toNotify.forEach(listener -> listener.accept(failure));
    }

    /** Notifies the listener of the failure, at once if it has already happened. */
    void addListener(Consumer<Throwable> listener) {
        Throwable existing;
        synchronized (this) {
            listeners.add(listener);
            existing = cause;
        }
        if (existing != null) {
            listener.accept(existing);
        }
    }
}
