package io.synap.server.data.pubsub;

import io.synap.protocol.command.PermissionDomain;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.core.topology.RedisClusterAddress;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** Tells this member's subscribers of each change of the leader, as Redis Sentinel does. Thread-safe. */
public final class SwitchMasterPublisher {
    private static final byte[] CHANNEL = "+switch-master".getBytes(StandardCharsets.UTF_8);

    private final LeaderTracker leadership;
    private final PubSubService hub;
    private final String masterName;

    /** The host and port of the last leader, with a space between them. Guarded by this. */
    private String announced = "? 0";

    private SwitchMasterPublisher(LeaderTracker leadership, PubSubService hub, String masterName) {
        this.leadership = leadership;
        this.hub = hub;
        this.masterName = masterName;
    }

    public static void start(LeaderTracker leadership, PubSubService hub, String masterName) {
        SwitchMasterPublisher publisher = new SwitchMasterPublisher(leadership, hub, masterName);
        hub.switchMaster = publisher;
        leadership.onChange(publisher::announce);
        publisher.announce();
    }

    /** Whether Sentinel clients would follow this message, and send their credentials to the address in it. */
    boolean isAnnouncement(byte[] channel, byte[] payload) {
        return Arrays.equals(channel, CHANNEL)
                && new String(payload, StandardCharsets.UTF_8).startsWith(masterName + " ");
    }

    private synchronized void announce() {
        LeaderTracker.Server leader = leadership.leader();
        if (leader == null || leader.ports().resp() <= 0) {
            return;
        }
        String before = announced;
        announced = RedisClusterAddress.host(leader) + " " + leader.ports().resp();
        if (!announced.equals(before) && hub.subscriptions(CHANNEL, false) + hub.patternCount() > 0) {
            byte[] payload = String.join(" ", masterName, before, announced).getBytes(StandardCharsets.UTF_8);
            var _ = hub.publish(hub.ownMessage(CHANNEL, payload, PermissionDomain.PUBSUB, CHANNEL, false));
        }
    }
}
