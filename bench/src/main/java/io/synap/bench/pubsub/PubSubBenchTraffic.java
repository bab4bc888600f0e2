package io.synap.bench.pubsub;

import io.synap.bench.broker.BenchmarkPayload;
import io.synap.bench.system.MeasurementException;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;

/**
 * The pre-encoded traffic of one measurement: request batches that cover every channel, and the expected replies and
 * pushes. Immutable.
 */
record PubSubBenchTraffic(
        PubSubBenchProtocol benchProtocol, PubSubBenchTopology benchTopology, int pipeline, int receivers) {
    private static final String PAYLOAD = new String(BenchmarkPayload.copy(), StandardCharsets.US_ASCII);

    /** Each batch has {@code pipeline} messages, and each message reaches {@code receivers} subscribers. */
    PubSubBenchTraffic {
        int channels = benchTopology.channels().size();
        if (channels > 1 && channels % pipeline != 0) {
            throw new IllegalArgumentException(channels + " channels are not a multiple of " + pipeline);
        }
    }

    int pushBytes() {
        return benchProtocol.push(benchTopology, 0, PAYLOAD).length;
    }

    /** The number of batches needed to cover every channel. */
    int batches() {
        return Math.max(1, benchTopology.channels().size() / pipeline);
    }

    /** Encodes all batches back to back. They have equal lengths. */
    byte[] requests() {
        ByteArrayOutputStream encoded = new ByteArrayOutputStream();
        for (int batch = 0; batch < batches(); batch++) {
            for (int i = 0; i < pipeline; i++) {
                int channel = (batch * pipeline + i) % benchTopology.channels().size();
                encoded.writeBytes(
                        benchProtocol.publish(benchTopology.channels().get(channel), PAYLOAD));
            }
            encoded.writeBytes(benchProtocol.batchEnd());
        }
        return encoded.toByteArray();
    }

    /** Creates the verifier of the publisher's replies: one item per batch. */
    ByteStreamVerifier replyVerifier() {
        byte[] reply = benchProtocol.batchReply(pipeline, receivers);
        return new ByteStreamVerifier(reply, reply.length, benchProtocol.serverPing());
    }

    /** Creates the verifier of a subscriber's pushes: one item per message. */
    ByteStreamVerifier pushVerifier() {
        int pushBytes = pushBytes();
        ByteArrayOutputStream encoded = new ByteArrayOutputStream();
        for (int channel = 0; channel < benchTopology.channels().size(); channel++) {
            byte[] push = benchProtocol.push(benchTopology, channel, PAYLOAD);
            if (push.length != pushBytes) {
                throw new MeasurementException("the messages of two channels have different lengths");
            }
            encoded.writeBytes(push);
        }
        return new ByteStreamVerifier(encoded.toByteArray(), pushBytes, benchProtocol.serverPing());
    }

    /** Creates the verifier of a subscriber's final reply. */
    ByteStreamVerifier finalReplyVerifier() {
        byte[] reply = benchProtocol.finalReply();
        return new ByteStreamVerifier(reply, reply.length, benchProtocol.serverPing());
    }
}
