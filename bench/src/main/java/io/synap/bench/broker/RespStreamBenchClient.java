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
        request.begin(5)
                .argument("XADD")
                .argument(room)
                .argument("*")
                .argument(FIELD)
                .argument(payload);
    }

    @Override
    public BenchConsumer consumer(int port, String room, int batch) throws IOException {
        return new RangeReader(new BenchRespClient(port), room, batch, BenchmarkPayload::verify);
    }

    @Override
    public long messageCount(int port, String room) throws IOException {
        return BenchRespClient.queryLong(port, "XLEN", room);
    }

    /** Pages through a stream with XRANGE, and starts over at its end. Confined to one thread. */
    static final class RangeReader implements BenchConsumer {
        private static final int ID_BYTES_MAX = 48;
        private static final byte[] XRANGE = BenchRespClient.ascii("XRANGE");
        private static final byte[] COUNT = BenchRespClient.ascii("COUNT");
        private static final byte[] FIRST = BenchRespClient.ascii("-");
        private static final byte[] END = BenchRespClient.ascii("+");

        private final BenchRespClient connection;
        private final byte[] room;
        private final int batch;
        private final BenchmarkPayload.Check check;
        private final byte[] batchText;
        /** The exclusive start of the next XRANGE: "(" followed by the id of the last event received. */
        private final byte[] after = new byte[ID_BYTES_MAX + 1];

        private int afterLength;
        private boolean atStart = true;

        RangeReader(BenchRespClient connection, String room, int batch, BenchmarkPayload.Check check) {
            this.check = check;
            this.connection = connection;
            this.room = BenchRespClient.ascii(room);
            this.batch = batch;
            this.batchText = BenchRespClient.ascii(Integer.toString(batch));
            after[0] = '(';
        }

        @Override
        public int take() throws IOException {
            connection
                    .request()
                    .begin(6)
                    .argument(XRANGE)
                    .argument(room)
                    .argument(atStart ? FIRST : after, 0, atStart ? FIRST.length : afterLength)
                    .argument(END)
                    .argument(COUNT)
                    .argument(batchText);
            connection.send();
            int events = connection.readArrayLength();
            for (int i = 0; i < events; i++) {
                readEvent();
            }
            atStart = events < batch;
            return Math.max(events, 0);
        }

        /** Reads and verifies one entry of the form [id, [field, value]]. */
        private void readEvent() throws IOException {
            require(connection.readArrayLength() == 2);
            int idLength = connection.readBulkInPlace();
            require(idLength > 0 && idLength <= ID_BYTES_MAX);
            System.arraycopy(connection.bytes(), connection.bulkStart(), after, 1, idLength);
            afterLength = idLength + 1;
            require(connection.readArrayLength() == 2);
            require(connection.readBulkInPlace() == FIELD.length());
            int length = connection.readBulkInPlace();
            check.verify(connection.bytes(), connection.bulkStart(), length);
        }

        private static void require(boolean asExpected) {
            if (!asExpected) {
                throw new MeasurementException("XRANGE returned an event in an unexpected format");
            }
        }

        @Override
        public void close() throws IOException {
            connection.close();
        }
    }
}
