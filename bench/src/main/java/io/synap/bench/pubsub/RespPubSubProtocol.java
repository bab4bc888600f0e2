package io.synap.bench.pubsub;

import io.synap.bench.load.BenchRespClient;
import io.synap.bench.load.BenchRespRequest;
import io.synap.bench.load.BufferedConnection;
import io.synap.bench.system.MeasurementException;
import java.io.IOException;
import java.util.List;

/** The commands PUBLISH, SUBSCRIBE and PSUBSCRIBE of RESP2. Thread-safe, no state. */
public final class RespPubSubProtocol implements PubSubBenchProtocol {
    private static final int SUBSCRIBE_BATCH = 100;
    /** The number of lines in a subscribe confirmation: {@code *3 $9 subscribe $7 channel :1}. */
    private static final int CONFIRMATION_LINES = 6;

    @Override
    public void open(BufferedConnection connection) {
        // nothing to send
    }

    @Override
    public void subscribe(BufferedConnection connection, PubSubBenchTopology benchTopology) throws IOException {
        List<String> names = benchTopology.subscriptions();
        for (int from = 0; from < names.size(); from += SUBSCRIBE_BATCH) {
            List<String> batch = names.subList(from, Math.min(from + SUBSCRIBE_BATCH, names.size()));
            BenchRespRequest command = new BenchRespRequest()
                    .begin(batch.size() + 1)
                    .argument(benchTopology.patterns() ? "PSUBSCRIBE" : "SUBSCRIBE");
            batch.forEach(command::argument);
            connection.send(command.toArray());
            for (int line = 0; line < batch.size() * CONFIRMATION_LINES; line++) {
                String replyLine = connection.readLine();
                if (replyLine.startsWith("-")) {
                    throw new MeasurementException("unexpected answer to a subscription: " + replyLine);
                }
            }
        }
    }

    @Override
    public byte[] publish(String channel, String payload) {
        return array("PUBLISH", channel, payload);
    }

    @Override
    public byte[] batchEnd() {
        return new byte[0];
    }

    @Override
    public byte[] batchReply(int requests, int receivers) {
        return BenchRespClient.ascii((":" + receivers + "\r\n").repeat(requests));
    }

    @Override
    public byte[] push(PubSubBenchTopology benchTopology, int channel, String payload) {
        String name = benchTopology.channels().get(channel);
        if (benchTopology.patterns()) {
            String pattern = benchTopology.subscriptions().get(benchTopology.subscriptionOf(channel));
            return array("pmessage", pattern, name, payload);
        }
        return array("message", name, payload);
    }

    @Override
    public byte[] finalRequest() {
        return array("PING");
    }

    @Override
    public byte[] finalReply() {
        return array("pong", "");
    }

    @Override
    public byte[] serverPing() {
        return new byte[0];
    }

    @Override
    public byte[] pingReply() {
        return new byte[0];
    }

    private static byte[] array(String... words) {
        return new BenchRespRequest().command(words).toArray();
    }
}
