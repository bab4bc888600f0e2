package io.synap.bench.pubsub;

import io.synap.bench.load.BenchRespClient;
import io.synap.bench.load.BufferedConnection;
import io.synap.bench.system.MeasurementException;
import java.io.IOException;
import java.util.List;

/**
 * The NATS text protocol: PUB, SUB, MSG. NATS does not acknowledge PUB, so a PING follows each batch; its PONG confirms
 * that the server has processed the batch. Thread-safe, no state.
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
    public void open(BufferedConnection connection) throws IOException {
        connection.send(BenchRespClient.ascii(CONNECT));
        awaitPong(connection);
    }

    @Override
    public void subscribe(BufferedConnection connection, PubSubBenchTopology benchTopology) throws IOException {
        List<String> names = benchTopology.subscriptions();
        StringBuilder commands = new StringBuilder();
        for (int i = 0; i < names.size(); i++) {
            commands.append("SUB ")
                    .append(names.get(i))
                    .append(' ')
                    .append(FIRST_SID + i)
                    .append("\r\n");
        }
        connection.send(BenchRespClient.ascii(commands.toString()));
        awaitPong(connection);
    }

    private static void awaitPong(BufferedConnection connection) throws IOException {
        connection.send(BenchRespClient.ascii(PING));
        for (String line = connection.readLine(); !line.equals(PONG.strip()); line = connection.readLine()) {
            if (line.startsWith("-ERR")) {
                throw new MeasurementException("unexpected answer from NATS: " + line);
            }
            if (line.equals(PING.strip())) {
                connection.send(BenchRespClient.ascii(PONG));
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
    public byte[] batchReply(int requests, int receivers) {
        return BenchRespClient.ascii(PONG);
    }

    @Override
    public byte[] push(PubSubBenchTopology benchTopology, int channel, String payload) {
        int sid = FIRST_SID + benchTopology.subscriptionOf(channel);
        return message("MSG " + benchTopology.channels().get(channel) + " " + sid, payload);
    }

    @Override
    public byte[] finalRequest() {
        return BenchRespClient.ascii(PING);
    }

    @Override
    public byte[] finalReply() {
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
