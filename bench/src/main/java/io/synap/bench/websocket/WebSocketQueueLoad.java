package io.synap.bench.websocket;

import io.synap.bench.load.BenchRespClient;
import io.synap.bench.system.CpuStopwatch;
import io.synap.bench.system.MeasurementException;
import io.synap.bench.system.OperationCost;
import io.synap.bench.system.ServerCpuClock;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.BitSet;
import java.util.concurrent.atomic.AtomicLong;

/**
 * One WebSocket that subscribes to a queue, receives its messages in batches and acknowledges each batch with one
 * command. The messages already exist, and each must arrive once. Confined to the measuring thread.
 */
public final class WebSocketQueueLoad {
    private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(30);

    /**
     * The parameters of the subscription.
     *
     * @param path the URL path for commands
     * @param batch the number of messages per frame
     * @param prefetch the maximum number of unacknowledged messages
     */
    public record Plan(int port, String path, String queue, int batch, int prefetch) {}

    private final Plan plan;
    private final Session session;

    // Shared with the loop's thread.
    private final AtomicLong acked = new AtomicLong();

    public WebSocketQueueLoad(Plan plan) {
        this.plan = plan;
        this.session = new Session(plan.queue());
    }

    /** Consumes exactly this many messages, which must exist. May be called once. */
    public OperationCost consume(long count, ServerCpuClock cpu) throws IOException, InterruptedException {
        try (WebSocketEventLoop loop = new WebSocketEventLoop(plan.port())) {
            CpuStopwatch watch = new CpuStopwatch(cpu);
            var _ = loop.open(plan.path(), subscribeRequest(), session);
            while (acked.getAcquire() < count) {
                // The cap keeps the wait satisfiable if the last ack arrives just after the loop condition was checked.
                long seen = Math.min(acked.getAcquire(), count - 1);
                if (!loop.await(() -> acked.getAcquire() > seen, IDLE_TIMEOUT)) {
                    throw new MeasurementException("no more messages arrived after %d of %d".formatted(seen, count));
                }
            }
            OperationCost cost = watch.costPerOperation(count);
            if (acked.getAcquire() > count) {
                throw new MeasurementException("more messages were received than published");
            }
            return cost;
        }
    }

    private String subscribeRequest() {
        return """
            {"command":"queue.subscribe","request_id":"subscribe","payload":{"queue":"%s","consumer":"bench",\
            "prefetch":%d,"batch":%d}}\
            """.formatted(plan.queue(), plan.prefetch(), plan.batch());
    }

    /** Extracts the receipts from each frame and acknowledges them. Confined to the loop's thread. */
    private final class Session implements BenchWebSocket.Listener {
        private static final byte[] RECEIPT = BenchRespClient.ascii("\"receipt\":\"");
        private static final byte[] MESSAGES = BenchRespClient.ascii("\"messages\":[");
        private static final byte[] REFUSED = BenchRespClient.ascii("\"refused\":");
        private static final byte[] DONE = BenchRespClient.ascii("\"done\":");
        private static final byte[] SUBSCRIBED = BenchRespClient.ascii("\"request_id\":\"subscribe\"");
        private static final byte[] SUCCESS = BenchRespClient.ascii("\"success\":true");
        private static final byte[] ACK_END = BenchRespClient.ascii("]}}");
        /** The length of the frame prefix searched for the {@code messages} field. The fields before it are short. */
        private static final int TYPE_SCAN_BYTES = 200;

        private final byte[] ackBegin;
        private final BitSet receivedIds = new BitSet();
        private byte[] ackFrame = new byte[1 << 14];

        Session(String queue) {
            ackBegin =
                    BenchRespClient.ascii("{\"command\":\"queue.ack\",\"request_id\":\"ack\",\"payload\":{\"queue\":\""
                            + queue + "\",\"receipts\":[");
        }

        @Override
        public void message(BenchWebSocket socket, byte[] bytes, int from, int length) {
            int to = from + length;
            if (JsonByteScanner.find(MESSAGES, bytes, from, Math.min(to, from + TYPE_SCAN_BYTES)) >= 0) {
                acknowledgeBatch(socket, bytes, from, to);
            } else {
                handleResponse(bytes, from, to);
            }
        }

        private void acknowledgeBatch(BenchWebSocket socket, byte[] bytes, int from, int to) {
            reserve(ackBegin.length + (to - from) + ACK_END.length);
            int length = append(ackBegin, 0, ackBegin.length, 0);
            int receiptsStart = length;
            for (int at = JsonByteScanner.find(RECEIPT, bytes, from, to);
                    at >= 0;
                    at = JsonByteScanner.find(RECEIPT, bytes, at, to)) {
                at += RECEIPT.length;
                int end = at;
                while (bytes[end] != '"') {
                    end++;
                }
                requireFirstDelivery(bytes, at, end);
                if (length > receiptsStart) {
                    ackFrame[length++] = ',';
                }
                // Copies the receipt with its quotes.
                length = append(bytes, at - 1, end + 1, length);
                at = end;
            }
            if (length == receiptsStart) {
                throw unexpected(bytes, from, to);
            }
            length = append(ACK_END, 0, ACK_END.length, length);
            socket.send(ackFrame, length);
        }

        /** A receipt is {@code <message id>-<delivery number>}; every message must arrive once. */
        private void requireFirstDelivery(byte[] bytes, int from, int to) {
            int id = Math.toIntExact(JsonByteScanner.parseNumber(bytes, from, to));
            if (receivedIds.get(id) || bytes[to - 2] != '-' || bytes[to - 1] != '1') {
                throw new MeasurementException(
                        "a message was received twice: " + JsonByteScanner.excerpt(bytes, from, to - from));
            }
            receivedIds.set(id);
        }

        /**
         * Handles the response to the subscription or to an ack. An ack response counts the accepted ("done") and the
         * refused receipts.
         */
        private void handleResponse(byte[] bytes, int from, int to) {
            int refused = JsonByteScanner.findLast(REFUSED, bytes, from, to);
            int done = JsonByteScanner.findLast(DONE, bytes, from, to);
            if (refused >= 0 && done >= 0) {
                if (JsonByteScanner.parseNumber(bytes, refused + REFUSED.length, to) != 0) {
                    throw new MeasurementException("an ack was refused");
                }
                acked.setRelease(acked.getPlain() + JsonByteScanner.parseNumber(bytes, done + DONE.length, to));
            } else if (JsonByteScanner.find(SUBSCRIBED, bytes, from, to) < 0
                    || JsonByteScanner.find(SUCCESS, bytes, from, to) < 0) {
                throw unexpected(bytes, from, to);
            }
        }

        private MeasurementException unexpected(byte[] bytes, int from, int to) {
            return new MeasurementException("unexpected answer: " + JsonByteScanner.excerpt(bytes, from, to - from));
        }

        private void reserve(int bytes) {
            if (ackFrame.length < bytes) {
                ackFrame = Arrays.copyOf(ackFrame, 2 * bytes);
            }
        }

        /** Copies a byte range into the ack frame at {@code at}, and returns the position after it. */
        private int append(byte[] source, int from, int to, int at) {
            System.arraycopy(source, from, ackFrame, at, to - from);
            return at + to - from;
        }
    }
}
