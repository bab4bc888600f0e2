package io.synap.bench.broker;

import io.synap.bench.load.BenchRespClient;
import io.synap.bench.system.MeasurementException;
import java.io.IOException;

/** Many rooms that grow at the same rate, each with its own part of the {@link EventSequence}. Thread-safe. */
public record InterleavedRooms(int rooms, int eventsPerRoom) {
    private static final int PIPELINE = 100;

    public static String name(int room) {
        return "chat:" + room;
    }

    public long events() {
        return (long) rooms * eventsPerRoom;
    }

    public long payloadBytes() {
        return events() * EventSequence.BYTES;
    }

    /** Appends one event to each room in turn, until all are complete. It fails if an append is refused. */
    public void append(BenchRespClient connection) throws IOException {
        EventSequence sequence = new EventSequence();
        for (long first = 0; first < events(); first += PIPELINE) {
            long end = Math.min(first + PIPELINE, events());
            for (long event = first; event < end; event++) {
                int room = (int) (event % rooms);
                sequence.seek((long) room * eventsPerRoom + event / rooms);
                RespStreamBenchClient.append(connection.request(), name(room), sequence.next());
            }
            connection.send();
            for (long event = first; event < end; event++) {
                connection.skipReply();
            }
        }
    }

    /** Reads every room, and compares each byte. */
    public void verify(BenchRespClient connection) throws IOException {
        EventSequence sequence = new EventSequence();
        for (int room = 0; room < rooms; room++) {
            int count = new RespStreamBenchClient.RangeReader(
                            connection, name(room), eventsPerRoom + 1, sequence::verifyNext)
                    .take();
            if (count != eventsPerRoom) {
                throw new MeasurementException(name(room) + " has " + count + " events, not " + eventsPerRoom);
            }
        }
    }
}
