package io.synap.engine.queue;

import io.synap.protocol.oplog.Bytes;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** A simple model of ordering keys. Stateless. */
final class OrderingKeyReferenceModel {
    private OrderingKeyReferenceModel() {}

    /** For each ordering key the message in flight is active, else the oldest; all others wait. */
    static void settle(Collection<ReferenceModelMessage> live, FairnessReferenceModel fairness, long now) {
        List<ReferenceModelMessage> chained =
                live.stream().filter(ReferenceModelMessage::isInChain).toList();
        Map<Bytes, ReferenceModelMessage> active = new HashMap<>();
        for (ReferenceModelMessage item : chained) {
            active.merge(item.message.orderingKey(), item, (older, newer) -> newer.leased() ? newer : older);
        }
        for (ReferenceModelMessage item : chained) {
            if (!active.containsValue(item) && item.state != QueueMessageState.WAITING) {
                item.notBefore = item.state == QueueMessageState.DELAYED ? item.notBefore : 0;
                item.inItsPlace();
                item.state = QueueMessageState.WAITING;
            }
        }
        fairness.update(live);
        for (ReferenceModelMessage item : active.values()) {
            if (item.state == QueueMessageState.WAITING) {
                item.state = item.notBefore > now ? QueueMessageState.DELAYED : QueueMessageState.READY;
                item.readySince = now;
            }
        }
        fairness.update(live);
    }
}
