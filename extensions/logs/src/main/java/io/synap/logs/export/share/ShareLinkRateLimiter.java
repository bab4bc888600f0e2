package io.synap.logs.export.share;

import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.RetryAfterException;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.time.Clock;
import java.time.Duration;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Rate-limits anonymous clients and their audit log events. An attempt is charged in advance and refunded on success,
 * so parallel requests get no extra attempts. The methods throw TOO_MANY_REQUESTS. Thread-safe.
 */
final class ShareLinkRateLimiter {
    private static final int NETWORK_BYTES = 8;

    /** Limits lookups of unknown links per client network. */
    private final KeyedTokenBuckets unknownLinks;

    /** Limits requests per visitor. A visitor is a pair of client network and link. */
    private final KeyedTokenBuckets visits;

    private final KeyedTokenBuckets wrongPasswords;

    /**
     * A bounded LRU set of the visitors that have sent the right password. Taking a token adds a visitor; the token
     * counts are unused.
     */
    private final KeyedTokenBuckets authenticatedVisitors;

    /** Limits wrong passwords per link. The bucket refills faster than a single visitor can drain it. */
    private final KeyedTokenBuckets wrongPasswordsPerLink;

    private final KeyedTokenBuckets auditEvents;

    ShareLinkRateLimiter(Clock clock) {
        unknownLinks = new KeyedTokenBuckets(clock, 20, Duration.ofSeconds(3));
        visits = new KeyedTokenBuckets(clock, 120, Duration.ofMillis(500));
        wrongPasswords = new KeyedTokenBuckets(clock, 10, Duration.ofMinutes(1));
        authenticatedVisitors = new KeyedTokenBuckets(clock, 1, Duration.ofMinutes(1));
        wrongPasswordsPerLink = new KeyedTokenBuckets(clock, 50, Duration.ofSeconds(10));
        auditEvents = new KeyedTokenBuckets(clock, 100, Duration.ofMinutes(1));
    }

    /**
     * Returns the client's rate-limit key: an IPv4 address, or the /64 prefix of an IPv6 address, because one host
     * usually owns the whole prefix.
     */
    static String network(String address) {
        return address.contains(":")
                        && InetAddress.ofLiteral(address.replaceFirst("%.*", "")) instanceof Inet6Address ipv6
                ? HexFormat.of().formatHex(ipv6.getAddress(), 0, NETWORK_BYTES)
                : address;
    }

    /**
     * Looks up a link. A network that has tried too many unknown links can open only links that it has opened before.
     */
    Optional<ShareLink> find(String network, String id, Supplier<Optional<ShareLink>> lookup) {
        boolean isFirstVisit = !visits.containsKey(visitor(network, id));
        if (isFirstVisit) {
            throwIfLimited(unknownLinks.take(network), "too many unknown links were tried from your address");
        }
        Optional<ShareLink> found = lookup.get();
        if (isFirstVisit && found.isPresent()) {
            unknownLinks.refund(network);
        }
        return found;
    }

    void chargeVisit(String network, ShareLink link) {
        throwIfLimited(visits.take(visitor(network, link.id())), "this link was opened too often from your address");
    }

    /**
     * Checks a password. Failed attempts from other networks do not lock out a visitor that has already authenticated.
     */
    boolean tryPassword(String network, ShareLink link, BooleanSupplier isCorrect) {
        String visitor = visitor(network, link.id());
        throwIfLimited(wrongPasswords.take(visitor), "too many wrong passwords were tried from your address");
        boolean isUnauthenticated = !authenticatedVisitors.containsKey(visitor);
        long waitMillis = isUnauthenticated ? wrongPasswordsPerLink.take(link.id()) : 0;
        boolean isWrong = false;
        try {
            throwIfLimited(waitMillis, "too many wrong passwords were tried for this link");
            isWrong = !isCorrect.getAsBoolean();
        } finally {
            if (!isWrong) {
                // Only a password that was checked and is wrong costs a token.
                wrongPasswords.refund(visitor);
            }
            if (!isWrong && isUnauthenticated && waitMillis == 0) {
                wrongPasswordsPerLink.refund(link.id());
            }
        }
        if (!isWrong) {
            var _ = authenticatedVisitors.take(visitor);
        }
        return !isWrong;
    }

    private static String visitor(String network, String id) {
        return network + " " + id;
    }

    private static void throwIfLimited(long waitMillis, String reason) {
        if (waitMillis > 0) {
            throw new RetryAfterException(reason, Math.ceilDiv(waitMillis, 1000));
        }
    }

    /**
     * Writes an audit event, rate-limited per type, link and reason across all addresses. The next event written
     * reports how many were skipped.
     */
    void audit(ExtensionRequest.Caller caller, String type, Map<String, String> details) {
        String key = type + " " + details.get("share") + " " + details.get("reason");
        if (auditEvents.take(key) == 0) {
            Map<String, String> eventDetails = new HashMap<>(details);
            long skipped = auditEvents.drainRefusals(key);
            if (skipped > 0) {
                eventDetails.put("skipped", Long.toString(skipped));
            }
            caller.audit(type, eventDetails);
        }
    }
}
