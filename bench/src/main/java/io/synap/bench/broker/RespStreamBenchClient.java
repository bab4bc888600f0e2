package io.synap.bench.broker;

import io.synap.bench.load.BenchRespClient;
import io.synap.bench.load.BenchRespRequest;
import io.synap.bench.system.MeasurementException;
import java.io.IOException;

/** The stream commands that Synap and Redis share: XADD, XRANGE, XLEN. Thread-safe, no state. */
public final class RespStreamBenchClient implements BrokerBenchClient {
    private static final String FIELD = "data";

    @Override
    public BenchPublisher publisher(int port, String room) throws IOException {
        return new RespBenchPublisher(new BenchRespClient(port), (request, count) -> {
            byte[] payload = BenchmarkPayload.copy();
            for (int i = 0; i < count; i++) {
                append(request, room, payload);
            }
            return count;
        });
    }

    static void append(BenchRespRequest request, String room, byte[] payload) {
        request.begin(5).word("XADD").word(room).word("*").word(FIELD).word(payload);
    }

    @Override
    public BenchConsumer taker(int port, String room, int batch) throws IOException {
        return new RangeReader(new BenchRespClient(port), room, batch, BenchmarkPayload::require);
    }

    @Override
    public long held(int port, String room) throws IOException {
        return BenchRespClient.ask(port, "XLEN", room);
    }

    /** Confined to one thread. */
    static final class RangeReader implements BenchConsumer {
        private static final int ID_BYTES_MAX = 48;
        private static final byte[] XRANGE = BenchRespClient.ascii("XRANGE");
        private static final byte[] COUNT = BenchRespClient.ascii("COUNT");
        private static final byte[] FIRST = BenchRespClient.ascii("-");
        private static final byte[] END = BenchRespClient.ascii("+");

        private final BenchRespClient link;
        private final byte[] room;
        private final int batch;
        private final BenchmarkPayload.Check check;
        private final byte[] batchText;
        /** "(" and the id of the last event received. */
        private final byte[] after = new byte[ID_BYTES_MAX + 1];

        private int afterLength;
        private boolean atStart = true;

        RangeReader(BenchRespClient link, String room, int batch, BenchmarkPayload.Check check) {
            this.check = check;
            this.link = link;
            this.room = BenchRespClient.ascii(room);
            this.batch = batch;
            this.batchText = BenchRespClient.ascii(Integer.toString(batch));
            after[0] = '(';
        }

        @Override
        public int take() throws IOException {
            link.request()
                    .begin(6)
                    .word(XRANGE)
                    .word(room)
                    .word(atStart ? FIRST : after, 0, atStart ? FIRST.length : afterLength)
                    .word(END)
                    .word(COUNT)
                    .word(batchText);
            link.send();
            int events = link.array();
            for (int i = 0; i < events; i++) {
                event();
            }
            atStart = events < batch;
            return Math.max(events, 0);
        }

        /** [id, [field, value]]. */
        private void event() throws IOException {
            require(link.array() == 2);
            int id = link.bulk();
            require(id > 0 && id <= ID_BYTES_MAX);
            System.arraycopy(link.bytes(), link.bulkStart(), after, 1, id);
            afterLength = id + 1;
            require(link.array() == 2);
            require(link.bulk() == FIELD.length());
            int length = link.bulk();
            check.require(link.bytes(), link.bulkStart(), length);
        }

        private static void require(boolean asExpected) {
            if (!asExpected) {
                throw new MeasurementException("XRANGE returned an event in an unexpected format");
            }
        }

        @Override
        public void close() throws IOException {
            link.close();
        }
    }
}
