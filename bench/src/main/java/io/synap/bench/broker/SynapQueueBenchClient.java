package io.synap.bench.broker;

import io.synap.bench.load.BenchRespClient;
import io.synap.bench.load.BenchRespRequest;
import io.synap.bench.system.MeasurementException;
import java.io.IOException;

/**
 * Synap's queues over RESP. A batch is one QMPUBLISH, one QRECEIVE COUNT and one QACK; a single message is a QPUBLISH.
 * Thread-safe, no state.
 */
public final class SynapQueueBenchClient implements BrokerBenchClient {
    /** More than a queue ever contains here, because a full queue would return an error. */
    private static final String MAX_LENGTH = "1000000000";

    private static final String CONSUMER = "bench";

    @Override
    public void create(int port, String queue) throws IOException {
        BenchRespClient.run(port, "QCREATE", queue, "MAXLEN", MAX_LENGTH, "NX");
    }

    @Override
    public BenchPublisher publisher(int port, String queue) throws IOException {
        return new RespBenchPublisher(new BenchRespClient(port), (request, count) -> encode(request, queue, count));
    }

    private static int encode(BenchRespRequest request, String queue, int count) {
        byte[] payload = BenchmarkPayload.copy();
        if (count == 1) {
            request.begin(3).word("QPUBLISH").word(queue).word(payload);
            return 1;
        }
        request.begin(4 + count).word("QMPUBLISH").word(queue).word("COUNT").word(Integer.toString(count));
        for (int i = 0; i < count; i++) {
            request.word(payload);
        }
        return 1;
    }

    @Override
    public BenchConsumer taker(int port, String queue, int batch) throws IOException {
        return new Receiver(new BenchRespClient(port), queue, batch);
    }

    @Override
    public long held(int port, String queue) throws IOException {
        return BenchRespClient.ask(port, "QLEN", queue);
    }

    /** Confined to one thread. */
    private static final class Receiver implements BenchConsumer {
        private static final String WAIT_MILLIS = "100";
        private static final byte[] QACK = BenchRespClient.ascii("QACK");
        /** [receipt, payload, delivery count, priority, published, headers]. */
        private static final int MESSAGE_PARTS = 6;

        private final BenchRespClient link;
        private final byte[] queueName;
        private final BenchRespRequest receive = new BenchRespRequest();

        Receiver(BenchRespClient link, String queue, int batch) {
            this.link = link;
            this.queueName = BenchRespClient.ascii(queue);
            receive.command("QRECEIVE", queue, CONSUMER, "COUNT", Integer.toString(batch), "WAIT", WAIT_MILLIS);
        }

        @Override
        public int take() throws IOException {
            link.send(receive);
            int messages = link.array();
            if (messages <= 0) {
                return 0;
            }
            BenchRespRequest ack = link.request().begin(2 + messages).word(QACK).word(queueName);
            for (int i = 0; i < messages; i++) {
                message(ack);
            }
            link.send();
            requireAcked(messages);
            return messages;
        }

        private void message(BenchRespRequest ack) throws IOException {
            if (link.array() != MESSAGE_PARTS) {
                throw new MeasurementException("QRECEIVE returned a message in an unexpected format");
            }
            int receipt = link.bulk();
            ack.word(link.bytes(), link.bulkStart(), receipt);
            int payload = link.bulk();
            BenchmarkPayload.require(link.bytes(), link.bulkStart(), payload);
            long deliveries = link.integer();
            if (deliveries != 1) {
                throw new MeasurementException("a message was delivered " + deliveries + " times");
            }
            link.skip();
            link.skip();
            link.skip();
        }

        private void requireAcked(int messages) throws IOException {
            int answers = messages == 1 ? 1 : link.array();
            for (int i = 0; i < answers; i++) {
                if (link.integer() != 1) {
                    throw new MeasurementException("QACK did not acknowledge the message");
                }
            }
            if (answers != messages) {
                throw new MeasurementException("QACK of " + messages + " returned " + answers + " answers");
            }
        }

        @Override
        public void close() throws IOException {
            link.close();
        }
    }
}
