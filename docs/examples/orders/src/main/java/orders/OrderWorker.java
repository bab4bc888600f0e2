package orders;

import io.synap.client.SynapClient;
import io.synap.client.room.BlockingRooms;
import io.synap.client.work.PermanentFailureException;
import io.synap.spring.GroupListener;
import io.synap.spring.QueueListener;
import io.synap.spring.SynapCodecs;
import java.time.Instant;
import org.slf4j.LoggerFactory;
import org.springframework.stereotype.Component;

@Component
class OrderWorker {
    private final BlockingRooms<Receipt> rooms;

    OrderWorker(SynapClient client, SynapCodecs codecs) {
        rooms = client.rooms(codecs.of(Receipt.class)).blocking();
    }

    @QueueListener(queue = "orders", concurrency = "8", maxDeliveries = "5")
    void fulfil(Order order) {
        if (order.quantity() < 1) {
            throw new PermanentFailureException("the quantity must be positive");
        }
        rooms.publish("receipts", new Receipt(order.id(), order.quantity() + " x " + order.item(), Instant.now()));
    }

    @GroupListener(room = "receipts", group = "audit", concurrency = "16")
    void audit(Receipt receipt) {
        LoggerFactory.getLogger("audit").info("fulfilled order {}", receipt.orderId());
    }
}
