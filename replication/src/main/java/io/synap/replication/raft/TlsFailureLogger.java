package io.synap.replication.raft;

import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Warns if a member is unreachable because of a TLS certificate. Thread-safe. */
public final class TlsFailureLogger {
    private static final Logger LOG = LoggerFactory.getLogger(TlsFailureLogger.class);
    private static final int CAUSES_MAX = 20;

    /** The members for which a warning was logged, and that have not responded since. */
    private final Set<String> warned = ConcurrentHashMap.newKeySet();

    void onResponse(String member) {
        warned.remove(member);
    }

    /** Logs a warning, once per outage, if an RPC to a member has failed because of TLS. */
    void onFailure(String member, Throwable failure) {
        tlsCause(failure).ifPresent(reason -> warn(member, reason));
    }

    /**
     * Returns the innermost cause of a TLS failure; empty for other failures. The outer exceptions say only that the
     * handshake has failed.
     */
    public static Optional<Throwable> tlsCause(Throwable failure) {
        return Stream.iterate(failure, cause -> cause != null, Throwable::getCause)
                .limit(CAUSES_MAX)
                .dropWhile(cause -> !(cause instanceof SSLException))
                .reduce((_, inner) -> inner);
    }

    private void warn(String member, Throwable reason) {
        if (warned.add(member)) {
            LOG.warn(
                    "the connection to the member {} fails because of a certificate: {}. All members need"
                        + " tls.replication, and a valid tls.certificate that names their host in cluster.nodes and is"
                        + " signed by an authority in the tls.primary_ca of the others; correct that, and start the"
                        + " member again",
                    member,
                    reason.getMessage());
        }
    }
}
