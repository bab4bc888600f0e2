package io.synap.bench.pubsub;

import io.synap.bench.load.BufferedConnection;
import io.synap.bench.load.RespClient;
import io.synap.bench.system.MeasurementException;
import java.io.IOException;
import java.util.List;

/**
 * The text protocol of NATS: PUB, SUB, MSG. NATS does not answer publishing, so a PING follows each batch; its PONG
 * shows that the server has processed the batch. Thread-safe, no state.
 */
public final class NatsDialect implements PubSubDialect {
    private static final String CONNECT = """
        CONNECT {"verbose":false,"pedantic":false,"lang":"bench","version":"1","protocol":0}\r
        """;
    private static final String PING = "PING\r\n";
    private static final String PONG = "PONG\r\n";
    /** The first subscription id, so that all ids have the same length. */
    private static final int FIRST_SID = 10_000;

    @Override
    public void open(BufferedConnection link) throws IOException {
        link.send(RespClient.ascii(CONNECT));
        awaitPong(link);
    }

    @Override
    public void subscribe(BufferedConnection link, PubSubTopology subject) throws IOException {
        List<String> names = subject.subscriptions();
        StringBuilder commands = new StringBuilder();
        for (int i = 0; i < names.size(); i++) {
            commands.append("SUB ")
                    .append(names.get(i))
                    .append(' ')
                    .append(FIRST_SID + i)
                    .append("\r\n");
        }
        link.send(RespClient.ascii(commands.toString()));
        awaitPong(link);
    }

    private static void awaitPong(BufferedConnection link) throws IOException {
        link.send(RespClient.ascii(PING));
        for (String line = link.line(); !line.equals(PONG.strip()); line = link.line()) {
            if (line.startsWith("-ERR")) {
                throw new MeasurementException("unexpected answer from NATS: " + line);
            }
            if (line.equals(PING.strip())) {
                link.send(RespClient.ascii(PONG));
            }
        }
    }

    @Override
    public byte[] publish(String channel, String payload) {
        return message("PUB " + channel, payload);
    }

    @Override
    public byte[] batchEnd() {
        return RespClient.ascii(PING);
    }

    @Override
    public byte[] batchAnswer(int requests, int receivers) {
        return RespClient.ascii(PONG);
    }

    @Override
    public byte[] push(PubSubTopology subject, int channel, String payload) {
        int sid = FIRST_SID + subject.subscriptionOf(channel);
        return message("MSG " + subject.channels().get(channel) + " " + sid, payload);
    }

    @Override
    public byte[] lastRequest() {
        return RespClient.ascii(PING);
    }

    @Override
    public byte[] lastAnswer() {
        return RespClient.ascii(PONG);
    }

    @Override
    public byte[] interjection() {
        return RespClient.ascii(PING);
    }

    @Override
    public byte[] interjectionAnswer() {
        return RespClient.ascii(PONG);
    }

    private static byte[] message(String head, String payload) {
        return RespClient.ascii(head + " " + payload.length() + "\r\n" + payload + "\r\n");
    }
}
