package io.synap.cli.redis;

import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Detects a failover from the hello messages that Redis Sentinels publish on the source. Checking the source's role is
 * not enough: a replaced primary keeps its role for about ten seconds, while clients already write to the promoted
 * replica. Confined to one thread.
 */
final class SentinelFailoverDetector {
    private static final String CHANNEL = "__SENTINEL__:HELLO";
    private static final int HELLO_BYTES_MAX = 1024;

    /** Four fields about the sentinel; then the primary's name, host, port and configuration epoch. */
    private static final Pattern HELLO = Pattern.compile("(?:[^,]*,){4}([^,]*),([^,]*),(\\d{1,5}),(\\d{1,18})");

    /**
     * A primary as announced by Sentinel.
     *
     * @param replicationId the source's replication ID at the time of the announcement
     */
    private record Primary(String name, String address, long epoch, String replicationId) {}

    private @Nullable Primary lastAnnounced;

    /**
     * Checks a published message for a failover.
     *
     * @param replicationId the link's current replication ID. If it has changed, the link has followed the failover
     * @throws ImportAbortedException if a sentinel announces that another server has replaced the source
     */
    void check(PropagatedCommand publish, String replicationId) {
        if (publish.words().size() != 3
                || !publish.word(1).equals(CHANNEL)
                || publish.words().get(2).length > HELLO_BYTES_MAX) {
            return;
        }
        Matcher hello = HELLO.matcher(new String(publish.words().get(2), StandardCharsets.UTF_8));
        if (!hello.matches()) {
            return;
        }
        Primary next = new Primary(
                hello.group(1), hello.group(2) + ":" + hello.group(3), Long.parseLong(hello.group(4)), replicationId);
        Primary last = lastAnnounced;
        if (last != null && (!next.name.equals(last.name) || next.epoch <= last.epoch)) {
            return;
        }
        if (last != null && !next.address.equals(last.address) && replicationId.equals(last.replicationId)) {
            throw new ImportAbortedException("Sentinel has promoted " + next.address + " instead of the source");
        }
        lastAnnounced = next;
    }
}
