package io.synap.server.core.tls;

import io.synap.replication.raft.RaftTls;
import io.synap.replication.raft.TlsFailureLogger;
import io.synap.server.config.TlsConfig;
import io.vertx.core.net.ClientSSLOptions;
import io.vertx.core.net.NetServerOptions;
import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds the certificate and the CAs of all ports and of all connections to other servers, and reloads them without a
 * restart. A background thread reads the PEM files every few seconds, and installs them together if they have changed and
 * are valid. It compares their content, so it needs neither modification times nor stable symbolic links. Thread-safe.
 */
public final class CertificateReloader implements ListenerTls, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(CertificateReloader.class);
    private static final long POLL_SECONDS = 2;

    private final TlsConfig config;
    private final boolean isMember;
    private final AcceptedPemFiles accepted;
    private final InstantSource clock;
    private final TlsFailureLogger failures = new TlsFailureLogger(System::nanoTime);
    private final List<Listener> listeners = new CopyOnWriteArrayList<>();
    private final ScheduledExecutorService scheduler = Executors.newSingleThreadScheduledExecutor(
            Thread.ofPlatform().name("synap-tls").daemon().factory());
    private final TlsKeyMaterial first;
    private final @Nullable RaftTls raft;
    private volatile TlsKeyMaterial current;

    // Confined to the scheduler's thread.
    private PemFiles lastCheckedFiles;

    /** The content of the last checked files, if it is not in use yet. It can become valid as time passes. */
    private @Nullable TlsKeyMaterial pending;

    /** The last rejection reason that was logged; empty if none was logged since the files changed. */
    private String lastLoggedError = "";

    private CertificateReloader(TlsConfig config, boolean isMember, AcceptedPemFiles accepted, InstantSource clock)
            throws IOException {
        this.config = config;
        this.isMember = isMember;
        this.clock = clock;
        this.accepted = accepted;
        Optional<PemFiles> beforeRestart = accepted.get(config);
        this.lastCheckedFiles = beforeRestart.isPresent() ? beforeRestart.get() : PemFiles.read(config);
        this.first = TlsKeyMaterial.of(config, isMember, lastCheckedFiles);
        this.current = first;
        this.raft = isMember && config.replication() ? new RaftTls(first.raftCertificates(), failures) : null;
        accepted.set(config, lastCheckedFiles);
    }

    /**
     * Reads the files.
     *
     * @param isMember whether the server is a member of a cluster
     * @param accepted the files of the server's previous start in this process; they stay in use if the present ones are refused
     * @throws IOException if a file is missing or wrong; the message names it
     */
    public static CertificateReloader load(TlsConfig config, boolean isMember, AcceptedPemFiles accepted)
            throws IOException {
        return load(config, isMember, accepted, InstantSource.system());
    }

    static CertificateReloader load(TlsConfig config, boolean isMember, AcceptedPemFiles accepted, InstantSource clock)
            throws IOException {
        CertificateReloader reloader = new CertificateReloader(config, isMember, accepted, clock);
        var _ = reloader.reload();
        Instant expiry = reloader.current.expiresAt();
        if (expiry.isBefore(clock.instant())) {
            LOG.error("the certificate {} has expired at {}; clients refuse it", config.certificate(), expiry);
        }
        return reloader;
    }

    /**
     * Reads the files once, for a short-lived client of the Raft ports of members. Returns null without TLS.
     *
     * @throws IOException if a file is missing or wrong; the message names it
     */
    public static @Nullable RaftTls loadRaftTls(TlsConfig config, AcceptedPemFiles accepted) throws IOException {
        if (!config.replication()) {
            return null;
        }
        try (CertificateReloader reloader = load(config, /* isMember= */ true, accepted)) {
            return reloader.raft();
        }
    }

    /** Starts to check the files for changes. */
    public void watch() {
        var _ = scheduler.scheduleWithFixedDelay(this::check, POLL_SECONDS, POLL_SECONDS, TimeUnit.SECONDS);
    }

    @Override
    public void secure(NetServerOptions options) {
        current.addTo(options);
    }

    @Override
    public void registerForReload(Server server) {
        // The files may have changed since the call of secure(). The next check then updates the server.
        listeners.add(new Listener(server, first));
    }

    /** TLS for Raft, which follows the files; null outside a cluster, and without TLS between servers. */
    public @Nullable RaftTls raft() {
        return raft;
    }

    /** The current certificate and CAs, for a connection to another server. */
    ClientSSLOptions peerOptions() {
        return current.peerOptions();
    }

    TlsFailureLogger failures() {
        return failures;
    }

    /** The earliest expiry of the certificates and CAs that any port or outbound connection uses for a handshake. */
    public Instant expires() {
        return Stream.concat(Stream.of(current), listeners.stream().map(listener -> listener.installed))
                .map(TlsKeyMaterial::earliestExpiry)
                .min(Comparator.naturalOrder())
                .orElseThrow();
    }

    /** Reloads the files if they have changed and are valid. */
    public void check() {
        try {
            boolean replaced = reload();
            listeners.forEach(listener -> listener.update(current));
            if (replaced) {
                LOG.info("the changed TLS files are in use; the certificate is valid until {}", current.expiresAt());
                if (raft != null) {
                    raft.checkOwnCertificate();
                }
            }
        } catch (RuntimeException e) {
            // An uncaught exception would cancel the periodic task.
            LOG.error("the certificate could not be checked", e);
        }
    }

    /** Returns whether the current certificates were replaced. */
    private boolean reload() {
        try {
            PemFiles files = PemFiles.read(config);
            if (!files.equals(lastCheckedFiles)) {
                lastCheckedFiles = files;
                lastLoggedError = "";
                pending = null; // It stays empty if the files are invalid.
                pending = TlsKeyMaterial.of(config, isMember, files);
            }
            if (pending == null) {
                return false;
            }
            replace(pending);
            accepted.set(config, files);
            pending = null;
            return true;
        } catch (IOException e) {
            logRejection(String.valueOf(e.getMessage()));
            return false;
        }
    }

    private void replace(TlsKeyMaterial changed) throws IOException {
        String errorPrefix = PemFiles.errorPrefix("tls.certificate", config.certificate());
        if (changed.expiresAt().isBefore(clock.instant())) {
            throw new IOException(errorPrefix + "the certificate has expired at " + changed.expiresAt());
        }
        if (changed.validFrom().isAfter(clock.instant())) {
            throw new IOException(errorPrefix + "the certificate is not valid before " + changed.validFrom());
        }
        if (raft != null) {
            raft.replace(changed.raftCertificates());
        }
        current = changed;
        failures.reset();
    }

    /** Logs why the changed files are not used, once. */
    private void logRejection(String reason) {
        if (!lastLoggedError.equals(reason)) {
            lastLoggedError = reason;
            LOG.error("the earlier certificate stays in use, because of the changed files: {}", reason);
        }
    }

    @Override
    public void close() {
        scheduler.shutdownNow();
    }

    /** A port of Vert.x, which installs certificates asynchronously. */
    private static final class Listener {
        private final Server server;
        private volatile TlsKeyMaterial installed;

        /** The certificates of the last update, which may have failed. Confined to the scheduler's thread. */
        private TlsKeyMaterial requested;

        Listener(Server server, TlsKeyMaterial installed) {
            this.server = server;
            this.installed = installed;
            this.requested = installed;
        }

        void update(TlsKeyMaterial changed) {
            if (changed.equals(requested)) {
                return;
            }
            requested = changed;
            NetServerOptions options = new NetServerOptions();
            changed.addTo(options);
            server.updateSSLOptions(options.getSslOptions(), /* force= */ true)
                    .onSuccess(_ -> installed = changed)
                    .onFailure(failed -> LOG.error("a listener still uses the earlier certificate", failed));
        }
    }
}
