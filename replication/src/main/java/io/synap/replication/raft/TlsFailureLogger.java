package io.synap.replication.raft;

import java.security.GeneralSecurityException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs each failed TLS handshake between servers once, with its cause. Thread-safe.
 *
 * <p>A failure is logged again only after it has not occurred for ten minutes, or after {@link #reset}. A successful RPC
 * proves nothing, because it can use a connection that is older than the fault.
 */
public final class TlsFailureLogger {
    /** The number of different failures that are remembered for each direction. Further ones are not logged. */
    private static final int FAILURES_MAX = 256;

    private static final long QUIET_NANOS = TimeUnit.MINUTES.toNanos(10);

    private static final Logger LOG = LoggerFactory.getLogger(TlsFailureLogger.class);
    private static final int CAUSES_MAX = 20;
    private static final int TEXT_CHARS_MAX = 400;

    /** The exceptions of Netty, and of its copy in Ratis, for a peer that is slow or has closed the connection. */
    private static final Set<String> CONNECTION_FAILURES =
            Set.of("SslHandshakeTimeoutException", "SslClosedEngineException");

    private final LongSupplier nanoClock;

    // The time at which each failure last occurred. Guarded by this. The directions are separate, so that unknown
    // clients cannot suppress the failures of this server's own connections.
    private final Map<String, Long> outbound = new HashMap<>();
    private final Map<String, Long> inbound = new HashMap<>();

    public TlsFailureLogger(LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
    }

    /** Reports that a connection to another server has failed. Only a failure of TLS is logged. */
    public void onOutboundFailure(String host, int port, Throwable failure) {
        String address = (host.contains(":") && !host.startsWith("[") ? "[" + host + "]" : host) + ":" + port;
        describe(failure)
                .filter(cause -> isFirst(outbound, address + " " + cause))
                .ifPresent(cause -> LOG.warn(
                        "the TLS handshake with {} has failed: {}. All members need the same tls.replication, tls.http"
                                + " and tls.resp, and a valid tls.certificate that names their host and is signed by a"
                                + " CA in the tls.primary_ca of the others",
                        address,
                        cause));
    }

    /**
     * Reports that a port could not accept a connection. Only a failure of TLS is logged.
     *
     * @param peer what is known about the other side, such as the subject of its certificate
     */
    public void onInboundFailure(String portName, String peer, Throwable failure) {
        String shownPeer = sanitize(peer);
        describe(failure)
                .filter(cause -> isFirst(inbound, portName + " " + shownPeer + " " + cause))
                .ifPresent(cause ->
                        LOG.warn("the {} port has a failed TLS handshake from {}: {}", portName, shownPeer, cause));
    }

    /** Forgets all failures, so that those that remain after a change of the certificates are logged again. */
    public synchronized void reset() {
        outbound.clear();
        inbound.clear();
    }

    /**
     * Returns the innermost cause of a TLS failure, because the outer exceptions say only that the handshake has failed.
     * It is empty for other failures, which include a connection that stalls or breaks during its handshake.
     */
    public static Optional<Throwable> tlsCause(Throwable failure) {
        return Stream.iterate(failure, cause -> cause != null, Throwable::getCause)
                .limit(CAUSES_MAX)
                .filter(cause -> cause instanceof SSLException || cause instanceof GeneralSecurityException)
                .reduce((_, inner) -> inner)
                .filter(cause -> cause instanceof GeneralSecurityException || cause.getCause() == null)
                .filter(cause -> !CONNECTION_FAILURES.contains(cause.getClass().getSimpleName()));
    }

    private static Optional<String> describe(Throwable failure) {
        // The message of NotSslRecordException can contain the received bytes, which differ for each connection.
        return tlsCause(failure)
                .map(cause -> cause.getClass().getSimpleName().equals("NotSslRecordException")
                        ? "the other side does not use TLS"
                        : sanitize(cause.getClass().getSimpleName() + ": " + cause.getMessage()));
    }

    /** The other side chooses the names in its certificate, so they may be long or contain line breaks. */
    private static String sanitize(String text) {
        return text.substring(0, Math.min(text.length(), TEXT_CHARS_MAX)).replaceAll("\\p{Cntrl}", " ");
    }

    private synchronized boolean isFirst(Map<String, Long> failures, String failure) {
        long now = nanoClock.getAsLong();
        failures.values().removeIf(last -> now - last > QUIET_NANOS);
        boolean fits = failures.size() < FAILURES_MAX || failures.containsKey(failure);
        return fits && failures.put(failure, now) == null;
    }
}
