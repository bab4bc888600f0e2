package io.synap.bench.pubsub;

import io.synap.bench.load.BenchRespClient;
import io.synap.bench.load.BufferedConnection;
import io.synap.bench.system.MeasurementException;
import java.io.IOException;
import java.util.List;

/**
 * The text protocol of NATS: PUB, SUB, MSG. NATS does not answer publishing, so a PING follows each batch; its PONG
 * shows that the server has processed the batch. Thread-safe, no state.
 */
public final class NatsPubSubProtocol implements PubSubBenchProtocol {
    private static final String CONNECT = """
        CONNECT {"verbose":false,"pedantic":false,"lang":"bench","version":"1","protocol":0}\r
        """;
    private static final String PING = "PING\r\n";
    private static final String PONG = "PONG\r\n";
    /** The first subscription id, so that all ids have the same length. */
    private static final int FIRST_SID = 10_000;

    @Override
    public void open(BufferedConnection link) throws IOException {
        link.send(BenchRespClient.ascii(CONNECT));
        awaitPong(link);
    }

    @Override
    public void subscribe(BufferedConnection link, PubSubBenchTopology benchTopology) throws IOException {
        List<String> names = benchTopology.subscriptions();
        StringBuilder commands = new StringBuilder();
        for (int i = 0; i < names.size(); i++) {
            commands.append("SUB ")
                    .append(names.get(i))
                    .append(' ')
                    .append(FIRST_SID + i)
                    .append("\r\n");
        }
        link.send(BenchRespClient.ascii(commands.toString()));
        awaitPong(link);
    }

    private static void awaitPong(BufferedConnection link) throws IOException {
        link.send(BenchRespClient.ascii(PING));
        for (String line = link.line(); !line.equals(PONG.strip()); line = link.line()) {
            if (line.startsWith("-ERR")) {
                throw new MeasurementException("unexpected answer from NATS: " + line);
            }
            if (line.equals(PING.strip())) {
                link.send(BenchRespClient.ascii(PONG));
            }
        }
    }

    @Override
    public byte[] publish(String channel, String payload) {
        return message("PUB " + channel, payload);
    }

    @Override
    public byte[] batchEnd() {
        return BenchRespClient.ascii(PING);
    }

    @Override
    public byte[] batchAnswer(int requests, int receivers) {
        return BenchRespClient.ascii(PONG);
    }

    @Override
    public byte[] push(PubSubBenchTopology benchTopology, int channel, String payload) {
        int sid = FIRST_SID + benchTopology.subscriptionOf(channel);
        return message("MSG " + benchTopology.channels().get(channel) + " " + sid, payload);
    }

    @Override
    public byte[] lastRequest() {
        return BenchRespClient.ascii(PING);
    }

    @Override
    public byte[] lastAnswer() {
        return BenchRespClient.ascii(PONG);
    }

    @Override
    public byte[] serverPing() {
        return BenchRespClient.ascii(PING);
    }

    @Override
    public byte[] pingReply() {
        return BenchRespClient.ascii(PONG);
    }

    private static byte[] message(String head, String payload) {
        return BenchRespClient.ascii(head + " " + payload.length() + "\r\n" + payload + "\r\n");
    }
}
