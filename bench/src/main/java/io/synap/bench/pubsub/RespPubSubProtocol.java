package io.synap.bench.pubsub;

import io.synap.bench.load.BenchRespClient;
import io.synap.bench.load.BenchRespRequest;
import io.synap.bench.load.BufferedConnection;
import io.synap.bench.system.MeasurementException;
import java.io.IOException;
import java.util.List;

/** The commands PUBLISH, SUBSCRIBE and PSUBSCRIBE of RESP2. Thread-safe, no state. */
public final class RespPubSubProtocol implements PubSubBenchProtocol {
    private static final int NAMES_AT_ONCE = 100;
    /** The lines of {@code *3 $9 subscribe $7 channel :1}. */
    private static final int CONFIRMATION_LINES = 6;

    @Override
    public void open(BufferedConnection link) {
        // nothing to send
    }

    @Override
    public void subscribe(BufferedConnection link, PubSubBenchTopology benchTopology) throws IOException {
        List<String> names = benchTopology.subscriptions();
        for (int from = 0; from < names.size(); from += NAMES_AT_ONCE) {
            List<String> some = names.subList(from, Math.min(from + NAMES_AT_ONCE, names.size()));
            BenchRespRequest command =
                    new BenchRespRequest().begin(some.size() + 1).word(benchTopology.patterns() ? "PSUBSCRIBE" : "SUBSCRIBE");
            some.forEach(command::word);
            link.send(command.toArray());
            for (int line = 0; line < some.size() * CONFIRMATION_LINES; line++) {
                String heard = link.line();
                if (heard.startsWith("-")) {
                    throw new MeasurementException("unexpected answer to a subscription: " + heard);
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
    public byte[] batchAnswer(int requests, int receivers) {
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
    public byte[] lastRequest() {
        return array("PING");
    }

    @Override
    public byte[] lastAnswer() {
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
