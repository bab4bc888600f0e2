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
 * The certificate of all listeners. Thread-safe. Its own thread reads the files every few seconds, and gives a changed
 * certificate to the listeners if it is valid.
 */
public final class CertificateReloader implements ListenerTls, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(CertificateReloader.class);
    private static final long CHECK_SECONDS = 2;

    private final TlsConfig config;
    private final List<Server> servers = new CopyOnWriteArrayList<>();
    private final ScheduledExecutorService checks = Executors.newSingleThreadScheduledExecutor(
            Thread.ofPlatform().name("synap-tls").daemon().factory());
    private volatile TlsKeyMaterial current;

    // Confined to the thread of the checks.
    private PemFiles checked;
    private String refused = "";

    private CertificateReloader(TlsConfig config, PemFiles files, TlsKeyMaterial current) {
        this.config = config;
        this.checked = files;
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
        if (first.expires().isBefore(Instant.now())) {
            LOG.error("the certificate {} has expired at {}; clients refuse it", config.certificate(), first.expires());
        }
        return new CertificateReloader(config, files, first);
    }

    /** Starts to check the files for changes, once all servers are added. */
    public void watch() {
        var _ = checks.scheduleWithFixedDelay(this::check, CHECK_SECONDS, CHECK_SECONDS, TimeUnit.SECONDS);
    }

    @Override
    public void secure(NetServerOptions options) {
        current.addTo(options);
    }

    @Override
    public void keepCurrent(Server server) {
        servers.add(server);
    }

    /** The present certificate and authorities, for a connection to another server. */
    ClientSSLOptions peerOptions() {
        return current.peerOptions();
    }

    private void update(Server server) {
        NetServerOptions options = new NetServerOptions();
        current.addTo(options);
        server.updateSSLOptions(options.getSslOptions(), true)
                .onFailure(failed -> LOG.error("a listener still uses the earlier certificate", failed));
    }

    /** When the certificate ends. */
    public Instant expires() {
        return current.expires();
    }

    /** Uses changed files if they are right. */
    public void check() {
        try {
            PemFiles files = PemFiles.read(config);
            if (!files.equals(checked)) {
                checked = files;
                refused = "";
                replace(TlsKeyMaterial.of(config, files));
            }
        } catch (IOException wrong) {
            refuse(String.valueOf(wrong.getMessage()));
        } catch (RuntimeException unexpected) {
            // Without this, the checks would end.
            LOG.error("the certificate could not be checked", unexpected);
        }
    }

    private void replace(TlsKeyMaterial changed) throws IOException {
        if (changed.expires().isBefore(Instant.now())) {
            throw new IOException(PemFiles.describe("tls.certificate", config.certificate())
                    + "the certificate has expired at " + changed.expires());
        }
        current = changed;
        servers.forEach(this::update);
        LOG.info("the changed certificate is in use; it is valid until {}", changed.expires());
    }

    /** Logs why the changed files are not used, once. */
    private void refuse(String reason) {
        if (!refused.equals(reason)) {
            refused = reason;
            LOG.error("the earlier certificate stays in use, because of the changed files: {}", reason);
        }
    }

    @Override
    public void close() {
        checks.shutdownNow();
    }
}
