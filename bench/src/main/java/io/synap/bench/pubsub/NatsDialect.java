package io.synap.bench.pubsub;

import io.synap.bench.system.MeasurementException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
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
    public void open(LineProtocolConnection link) throws IOException {
        link.send(bytes(CONNECT));
        awaitPong(link);
    }

    @Override
    public void subscribe(LineProtocolConnection link, PubSubTopology subject) throws IOException {
        List<String> names = subject.subscriptions();
        StringBuilder commands = new StringBuilder();
        for (int i = 0; i < names.size(); i++) {
            commands.append("SUB ")
                    .append(names.get(i))
                    .append(' ')
                    .append(FIRST_SID + i)
                    .append("\r\n");
        }
        link.send(bytes(commands));
        awaitPong(link);
    }

    private static void awaitPong(LineProtocolConnection link) throws IOException {
        link.send(bytes(PING));
        for (String line = link.line(); !line.equals(PONG.strip()); line = link.line()) {
            if (line.startsWith("-ERR")) {
                throw new MeasurementException("unexpected answer from NATS: " + line);
            }
            if (line.equals(PING.strip())) {
                link.send(bytes(PONG));
            }
        }
    }

    @Override
    public byte[] publish(String channel, byte[] payload) {
        return message("PUB " + channel, payload);
    }

    @Override
    public byte[] batchEnd() {
        return bytes(PING);
    }

    @Override
    public byte[] batchAnswer(int requests, int receivers) {
        return bytes(PONG);
    }

    @Override
    public byte[] push(PubSubTopology subject, int channel, byte[] payload) {
        int sid = FIRST_SID + subject.subscriptionOf(channel);
        return message("MSG " + subject.channels().get(channel) + " " + sid, payload);
    }

    @Override
    public byte[] lastRequest() {
        return bytes(PING);
    }

    @Override
    public byte[] lastAnswer() {
        return bytes(PONG);
    }

    @Override
    public byte[] interjection() {
        return bytes(PING);
    }

    @Override
    public byte[] interjectionAnswer() {
        return bytes(PONG);
    }

    private static byte[] message(String head, byte[] payload) {
        return bytes(head + " " + payload.length + "\r\n" + new String(payload, StandardCharsets.ISO_8859_1) + "\r\n");
    }

    private static byte[] bytes(CharSequence text) {
        return text.toString().getBytes(StandardCharsets.ISO_8859_1);
    }
}
