package io.synap.server.data.pubsub;

import io.synap.protocol.command.PermissionDomain;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.core.topology.RedisClusterAddress;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Publishes {@code +switch-master} to this member's subscribers at each leader change, as Redis Sentinel does.
 * Thread-safe.
 */
public final class SwitchMasterPublisher {
    private static final byte[] CHANNEL = "+switch-master".getBytes(StandardCharsets.UTF_8);

    private final LeaderTracker leadership;
    private final PubSubService pubSub;
    private final String masterName;

    /**
     * The host and port of the last announced leader, separated by a space; a placeholder until the first announcement.
     * Guarded by this.
     */
    private String announcedAddress = "? 0";

    private SwitchMasterPublisher(LeaderTracker leadership, PubSubService pubSub, String masterName) {
        this.leadership = leadership;
        this.pubSub = pubSub;
        this.masterName = masterName;
    }

    public static void start(LeaderTracker leadership, PubSubService pubSub, String masterName) {
        SwitchMasterPublisher publisher = new SwitchMasterPublisher(leadership, pubSub, masterName);
        pubSub.switchMaster = publisher;
        leadership.onChange(publisher::announce);
        publisher.announce();
    }

    /**
     * Whether a message looks like this server's leader announcement. Clients must not publish one, because Sentinel
     * clients would connect to the address in it and send their credentials.
     */
    boolean isAnnouncement(byte[] channel, byte[] payload) {
        return Arrays.equals(channel, CHANNEL)
                && new String(payload, StandardCharsets.UTF_8).startsWith(masterName + " ");
    }

    private synchronized void announce() {
        LeaderTracker.Server leader = leadership.leader();
        if (leader == null || leader.ports().resp() <= 0) {
            return;
        }
        String previousAddress = announcedAddress;
        announcedAddress =
                RedisClusterAddress.host(leader) + " " + leader.ports().resp();
        if (!announcedAddress.equals(previousAddress)
                && pubSub.channelSubscriptionCount(CHANNEL, /* sharded= */ false) + pubSub.patternCount() > 0) {
            byte[] payload = String.join(" ", masterName, previousAddress, announcedAddress)
                    .getBytes(StandardCharsets.UTF_8);
            var _ = pubSub.publish(pubSub.createServerNotification(
                    CHANNEL, payload, PermissionDomain.PUBSUB, CHANNEL, /* keyMiss= */ false));
        }
    }
}
