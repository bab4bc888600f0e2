package io.synap.server.core.tls;

import io.synap.server.config.TlsConfig;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the PEM files that a server uses across its restarts within the process. A leader restarts when it steps down, and
 * must not fail then because a renewal is half written. Thread-safe.
 */
public final class AcceptedPemFiles {
    private record Entry(TlsConfig config, PemFiles files) {}

    private volatile @Nullable Entry last;

    void set(TlsConfig config, PemFiles files) {
        last = new Entry(config, files);
    }

    /** Returns the files that were last in use with these settings. */
    Optional<PemFiles> get(TlsConfig config) {
        return Optional.ofNullable(last)
                .filter(entry -> entry.config().equals(config))
                .map(Entry::files);
    }
}
