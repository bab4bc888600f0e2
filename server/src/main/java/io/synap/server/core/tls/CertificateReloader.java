package io.synap.server.core.tls;

import io.synap.server.config.TlsConfig;
import io.vertx.core.net.ClientSSLOptions;
import io.vertx.core.net.NetServerOptions;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds the TLS certificate of all listeners, and reloads it without a restart. A background thread polls the PEM files
 * every few seconds, and installs a changed certificate if it is valid. Thread-safe.
 */
public final class CertificateReloader implements ListenerTls, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(CertificateReloader.class);
    private static final long POLL_SECONDS = 2;

    private final TlsConfig config;
    private final List<Server> servers = new CopyOnWriteArrayList<>();
    private final ScheduledExecutorService scheduler = Executors.newSingleThreadScheduledExecutor(
            Thread.ofPlatform().name("synap-tls").daemon().factory());
    private volatile TlsKeyMaterial current;

    // Confined to the scheduler's thread.
    private PemFiles lastCheckedFiles;

    /** The last rejection reason that was logged; empty if none was logged since the files changed. */
    private String lastLoggedError = "";

    private CertificateReloader(TlsConfig config, PemFiles files, TlsKeyMaterial current) {
        this.config = config;
        this.lastCheckedFiles = files;
        this.current = current;
    }

    /**
     * Reads the files.
     *
     * @throws IOException if a file is missing or wrong; the message names it
     */
    public static CertificateReloader load(TlsConfig config) throws IOException {
        PemFiles files = PemFiles.read(config);
        TlsKeyMaterial first = TlsKeyMaterial.of(config, files);
        if (first.expiresAt().isBefore(Instant.now())) {
            LOG.error(
                    "the certificate {} has expired at {}; clients refuse it", config.certificate(), first.expiresAt());
        }
        return new CertificateReloader(config, files, first);
    }

    /** Starts to check the files for changes, once all servers are added. */
    public void watch() {
        var _ = scheduler.scheduleWithFixedDelay(this::check, POLL_SECONDS, POLL_SECONDS, TimeUnit.SECONDS);
    }

    @Override
    public void secure(NetServerOptions options) {
        current.addTo(options);
    }

    @Override
    public void registerForReload(Server server) {
        servers.add(server);
    }

    /** The current certificate and CAs, for a connection to another server. */
    ClientSSLOptions peerOptions() {
        return current.peerOptions();
    }

    private void update(Server server) {
        NetServerOptions options = new NetServerOptions();
        current.addTo(options);
        server.updateSSLOptions(options.getSslOptions(), /* force= */ true)
                .onFailure(failed -> LOG.error("a listener still uses the earlier certificate", failed));
    }

    /** The expiry time of the current certificate. */
    public Instant expires() {
        return current.expiresAt();
    }

    /** Reloads the files if they have changed and are valid. */
    public void check() {
        try {
            PemFiles files = PemFiles.read(config);
            if (!files.equals(lastCheckedFiles)) {
                lastCheckedFiles = files;
                lastLoggedError = "";
                replace(TlsKeyMaterial.of(config, files));
            }
        } catch (IOException e) {
            logRejection(String.valueOf(e.getMessage()));
        } catch (RuntimeException e) {
            // An uncaught exception would cancel the periodic task.
            LOG.error("the certificate could not be checked", e);
        }
    }

    private void replace(TlsKeyMaterial changed) throws IOException {
        if (changed.expiresAt().isBefore(Instant.now())) {
            throw new IOException(PemFiles.errorPrefix("tls.certificate", config.certificate())
                    + "the certificate has expired at " + changed.expiresAt());
        }
        current = changed;
        servers.forEach(this::update);
        LOG.info("the changed certificate is in use; it is valid until {}", changed.expiresAt());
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
}
