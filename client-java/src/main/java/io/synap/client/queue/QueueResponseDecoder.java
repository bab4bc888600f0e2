package io.synap.client.queue;

import io.synap.client.error.SynapClientException;
import io.synap.client.transport.Call;
import io.synap.client.wire.Value;
import java.util.List;

/** Decodes queue responses. Stateless. */
final class QueueResponseDecoder {
    /** The decoder for commands without a result. */
    // Null is the only value of Void.
    @SuppressWarnings("NullAway")
    static final Call.Decoder<Void> DONE = payload -> null;

    static final Call.Decoder<Settlement> SETTLEMENT = payload -> settlement(payload.tree());

    private QueueResponseDecoder() {}

    static Call.Decoder<Boolean> flag(String name) {
        return payload -> payload.tree().get(name).flag();
    }

    static Call.Decoder<Long> number(String name) {
        return payload -> payload.tree().get(name).integer();
    }

    static Published published(Value response) {
        return new Published(
                Long.parseLong(response.get("message_id").text()),
                response.get("duplicate").flag(),
                response.get("replaced").isTrue());
    }

    private static Settlement settlement(Value response) {
        int done = (int) response.get("done").integer();
        if (response.get("refused").integer() == 0) {
            return new Settlement(done, List.of());
        }
        return new Settlement(
                done,
                response.get("results").elements().stream()
                        .filter(each -> !each.get("success").flag())
                        .map(QueueResponseDecoder::refusal)
                        .toList());
    }

    private static Settlement.Refusal refusal(Value each) {
        return new Settlement.Refusal(
                each.get("receipt").text(),
                SynapClientException.ofServer(
                        each.get("code").text(), each.get("error").text()));
    }
}
