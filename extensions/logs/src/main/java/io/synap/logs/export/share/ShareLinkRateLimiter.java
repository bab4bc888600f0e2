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

    /** By network. */
    private final KeyedTokenBuckets unknownLinks;

    /** By visitor: a network with a link. */
    private final KeyedTokenBuckets visits;

    private final KeyedTokenBuckets wrongPasswords;

    /** Only its keys are used: the visitors that have sent the right password. */
    private final KeyedTokenBuckets authenticatedVisitors;

    /** By link. It refills faster than one visitor can empty it. */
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

    /** An IPv4 address, or the /64 of an IPv6 address, because one machine usually has all of that. */
    static String network(String address) {
        return address.contains(":")
                        && InetAddress.ofLiteral(address.replaceFirst("%.*", "")) instanceof Inet6Address ipv6
                ? HexFormat.of().formatHex(ipv6.getAddress(), 0, NETWORK_BYTES)
                : address;
    }

    /** Searches for a link. A network that has guessed too often only gets those that it has opened before. */
    Optional<ShareLink> find(String network, String id, Supplier<Optional<ShareLink>> lookup) {
        boolean isFirstVisit = !visits.knows(visitor(network, id));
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

    /** Tries a password. The wrong ones of other networks do not keep out a visitor that has sent the right one before. */
    boolean tryPassword(String network, ShareLink link, BooleanSupplier isCorrect) {
        String visitor = visitor(network, link.id());
        throwIfLimited(wrongPasswords.take(visitor), "too many wrong passwords were tried from your address");
        boolean isNew = !authenticatedVisitors.knows(visitor);
        long waitMillis = isNew ? wrongPasswordsPerLink.take(link.id()) : 0;
        boolean isWrong = false;
        try {
            throwIfLimited(waitMillis, "too many wrong passwords were tried for this link");
            isWrong = !isCorrect.getAsBoolean();
        } finally {
            if (!isWrong) {
                wrongPasswords.refund(visitor);
            }
            if (!isWrong && isNew && waitMillis == 0) {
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

    /** Writes an event unless there were too many with these details, from whatever address. The next one counts those. */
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
