package io.synap.server.pubsub;

import io.synap.server.node.Groups;
import io.synap.server.shards.GroupClient.Body;
import io.synap.server.shards.GroupQuestions;
import io.synap.server.shards.Wire;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Forwards published messages between the shard groups. Thread-safe.
 *
 * <p>The publisher's node sends each message to the leaders of all other groups. A queue group can have members in several of them, so
 * a leader that has matching queue groups first answers which messages these want. The sender grants each message to a queue group
 * once, and sends the batch again.
 */
public final class GroupBridge {
    static final String MESSAGES = "messages";

    private static final int SENDERS_MAX = 1_024;

    private final PubSub hub;
    private final GroupQuestions questions;
    private final Groups groups;
    private final Map<Integer, GroupOutbox> outboxes = new ConcurrentHashMap<>();

    /** The number of the last delivered batch by its sender, the most recent sender last. Guarded by this. */
    private final SequencedMap<Long, Long> delivered = new LinkedHashMap<>();

    private GroupBridge(PubSub hub, GroupQuestions questions) {
        this.hub = hub;
        this.questions = questions;
        this.groups = questions.node().groups();
    }

    public static void connect(PubSub hub, GroupQuestions questions) {
        GroupBridge bridge = new GroupBridge(hub, questions);
        questions.on(MESSAGES, bridge::receive);
        hub.bridge(bridge);
    }

    boolean hasOthers() {
        return !groups.others().isEmpty();
    }

    /** Sends a message that was published here. It does not wait. */
    void forward(Delivery delivery) {
        Forwarded message = new Forwarded(delivery.message(), delivery.route().isSharded());
        for (Subscription each : delivery.chosen()) {
            var _ = message.claim(Objects.requireNonNull(each.queueGroup()).key());
        }
        for (Integer group : groups.others()) {
            outboxes.computeIfAbsent(group, this::open).offer(message);
        }
    }

    private GroupOutbox open(int group) {
        GroupOutbox outbox = new GroupOutbox(hub, questions, group);
        var _ = questions.run(() -> {
            outbox.run();
            outboxes.remove(group);
        });
        return outbox;
    }

    private synchronized Body receive(DataInputStream in) throws IOException {
        long sender = in.readLong();
        long number = in.readLong();
        if (number <= delivered.getOrDefault(sender, 0L)) {
            return out -> writePlaces(out, Map.of());
        }
        boolean decided = in.readBoolean();
        Map<String, BitSet> granted = readPlaces(in);
        Map<String, BitSet> wanted = new HashMap<>();
        List<Delivery> deliveries = new ArrayList<>();
        for (int next = 0, count = in.readInt(); next < count; next++) {
            int place = next;
            Forwarded each = Forwarded.read(in, hub.nextId());
            Route route = hub.route(each.message().channel(), each.isSharded());
            deliveries.add(Delivery.of(each.message(), route, queueGroup -> {
                if (!decided) {
                    wanted.computeIfAbsent(queueGroup.key(), _ -> new BitSet()).set(place);
                }
                BitSet places = granted.get(queueGroup.key());
                return places != null && places.get(place);
            }));
        }
        if (wanted.isEmpty()) {
            deliveries.forEach(hub::deliver);
            delivered.putLast(sender, number);
            if (delivered.size() > SENDERS_MAX) {
                var _ = delivered.pollFirstEntry();
            }
        }
        return out -> writePlaces(out, wanted);
    }

    /** Writes for each queue group the places of messages in a batch. */
    static void writePlaces(DataOutputStream out, Map<String, BitSet> places) throws IOException {
        out.writeInt(places.size());
        for (Map.Entry<String, BitSet> each : places.entrySet()) {
            Wire.write(out, each.getKey());
            Wire.write(out, each.getValue().toByteArray());
        }
    }

    static Map<String, BitSet> readPlaces(DataInputStream in) throws IOException {
        Map<String, BitSet> places = new HashMap<>();
        for (int left = in.readInt(); left > 0; left--) {
            places.put(Wire.text(in), BitSet.valueOf(Wire.bytes(in)));
        }
        return places;
    }
}
