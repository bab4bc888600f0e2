package io.synap.bench.soak;

import io.synap.bench.server.RestartableSynapNode;
import io.synap.bench.soak.SoakFindings.Kind;
import io.synap.client.SynapClient;
import io.synap.client.live.Listening;
import io.synap.client.live.Live;
import io.synap.client.room.BlockingRooms;
import io.synap.client.room.From;
import io.synap.client.room.RoomItem;
import io.synap.client.room.RoomSettings;
import java.io.IOException;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * The soak test load for stream history. It writes to a stream (a "room") whose older events are sealed (moved from
 * memory to history files), read back from disk, and finally deleted by retention. Thread-safe; each of its two loads
 * is confined to its runner.
 */
final class HistoryLoad {
    static final String ROOM = "history";

    /** Writes about 48 KB per second regardless of {@code --rate}, which also fills the Raft log within the warm-up. */
    static final double STEPS_PER_SECOND = 4;

    static final int PADDING_MAX = 24_000;

    /**
     * A replay reads the last {@link #READ_BACK} events, which span 90 seconds. With one replay every 20 seconds, each
     * of three nodes gets one per minute, so every event is replayed on every node.
     */
    static final double REPLAYS_PER_SECOND = 1 / 20.0;

    private static final long MEMORY_BYTES = 256 << 10;
    private static final int RETAINED_EVENTS = 1_200;

    /**
     * The distance in events at which writes are read back: about 4 MB, which exceeds the room's memory and the read
     * cache.
     */
    private static final int READ_BACK = 360;

    private static final String CACHE_MISSES = "synap_history_cache_reads_total{result=\"miss\"}";

    private final SoakContext context;
    private final BlockingRooms<String> rooms;

    /** Numbers the writes, generates their values, and reports acknowledged writes that are lost. */
    private final AckedWriteVerifier verifier;

    /** The offsets of the newest acknowledged writes, by their numbers. Guarded by this. */
    private final NavigableMap<Long, Long> offsets = new TreeMap<>();

    HistoryLoad(SoakContext context, SynapClient client) {
        this.context = context;
        rooms = client.rooms().blocking();
        rooms.create(ROOM, RoomSettings.unchanged().keepEvents(RETAINED_EVENTS), MEMORY_BYTES);
        verifier = context.verifier(ROOM).withValues(ROOM, PADDING_MAX);
    }

    /** Each step reads a sealed event by its offset, and publishes one, which each subscriber must receive. */
    SoakLoad writes(FanOutVerifier subscribers) {
        // The first function checks an earlier write, and the second sends the next one. subscribers.write also
        // registers that write with the verifier of each subscriber.
        SoakLoad readBack = new WriteReadBackLoad(
                verifier,
                READ_BACK,
                (number, value) -> {
                    Long offset = copyOfAckedOffsets().get(number);
                    return offset != null && StorageSoakLoads.hasEvent(rooms, ROOM, offset, value);
                },
                (number, value) -> subscribers.write((_, _) -> publish(number, value)));
        return new SoakLoad() {
            @Override
            public void step() throws IOException, InterruptedException {
                readBack.step();
            }

            @Override
            public void finish() throws IOException, InterruptedException {
                readBack.step();
                readBack.finish();
                subscribers.end();
            }
        };
    }

    private void publish(long number, String value) {
        long offset = rooms.publish(ROOM, value).offset();
        synchronized (this) {
            offsets.put(number, offset);
            offsets.headMap(number - READ_BACK, true).clear();
        }
    }

    private synchronized NavigableMap<Long, Long> copyOfAckedOffsets() {
        return new TreeMap<>(offsets);
    }

    /** Each step subscribes at an old offset on the next node, which serves the subscription from its own files. */
    SoakLoad replays() {
        return new SoakLoad() {
            private long nodeIndex;

            @Override
            public void step() throws IOException, InterruptedException {
                replay(nodeIndex++);
            }

            @Override
            public void finish() throws IOException, InterruptedException {
                for (int node = 0; node < context.nodes().size(); node++) {
                    replay(node);
                    requireDiskReads(context.node(node));
                }
            }
        };
    }

    /**
     * Reads the recent acknowledged events through a subscription on one node, and reports those that do not arrive as
     * lost.
     */
    private void replay(long nodeIndex) throws IOException, InterruptedException {
        NavigableMap<Long, Long> expected = copyOfAckedOffsets();
        if (expected.isEmpty()) {
            return;
        }
        String name = ROOM + " replayed on " + context.node(nodeIndex).name();
        AckedWriteVerifier replayVerifier = context.verifier(name).withValues(ROOM, PADDING_MAX);
        expected.keySet().forEach(replayVerifier::expect);
        RoomSequenceCheck check = new RoomSequenceCheck(context, name, replayVerifier);
        Map.Entry<Long, Long> last = expected.lastEntry();
        From first = From.offset(expected.firstEntry().getValue());
        CompletableFuture<Void> done = new CompletableFuture<>();
        try (SynapClient client = context.connectOnlyTo(nodeIndex);
                Listening listening = Live.forEach(client.rooms().follow(ROOM, first), item -> {
                    check.accept(item);
                    if (item instanceof RoomItem.Event<String> event
                            && event.event().offset() >= last.getValue()) {
                        done.complete(null);
                    }
                })) {
            CompletableFuture.anyOf(done, listening.ended().toCompletableFuture())
                    .get(SoakContext.DEADLINE.toSeconds(), TimeUnit.SECONDS);
        } catch (ExecutionException | TimeoutException e) {
            throw new IOException(name + ": " + e, e);
        }
        replayVerifier.unverified().forEach(replayVerifier::markMissing);
    }

    /** Checks that the node has read from a history file. Without this check, a run that seals nothing would pass. */
    private void requireDiskReads(RestartableSynapNode node) throws IOException {
        if (verifier.writeCount() >= READ_BACK && node.server().metric(CACHE_MISSES) == 0) {
            context.findings().fault(Kind.ERROR, node.name() + " has read no event from a history file");
        }
    }
}
