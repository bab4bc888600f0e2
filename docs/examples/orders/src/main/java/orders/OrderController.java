package orders;

import io.synap.client.SynapClient;
import io.synap.client.queue.BlockingQueues;
import io.synap.client.queue.PublishOptions;
import io.synap.client.room.BlockingRooms;
import io.synap.client.room.From;
import io.synap.client.room.ReadOptions;
import io.synap.client.room.RoomEvent;
import io.synap.spring.SynapCodecs;
import java.time.Duration;
import java.util.List;
import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

@RestController
class OrderController {
    record ReceiptPage(List<Receipt> receipts, long next) {}

    private final BlockingQueues<Order> queues;
    private final BlockingRooms<Receipt> rooms;

    OrderController(SynapClient client, SynapCodecs codecs) {
        queues = client.queues(codecs.of(Order.class)).blocking();
        rooms = client.rooms(codecs.of(Receipt.class)).blocking();
    }

    /** The caller chooses the id, so that the queue deduplicates a repeated request. */
    @PutMapping("/orders/{id}")
    @ResponseStatus(HttpStatus.ACCEPTED)
    void place(@PathVariable String id, @RequestParam String item, @RequestParam int quantity) {
        queues.publish(
                "orders", new Order(id, item, quantity), PublishOptions.none().dedupId(id));
    }

    /** Long-polls the room from an offset, so a browser that reconnects misses nothing. */
    @GetMapping("/receipts")
    ReceiptPage receipts(@RequestParam(defaultValue = "0") long from) {
        var page = rooms.read("receipts", ReadOptions.from(From.offset(from)).waitFor(Duration.ofSeconds(2)));
        var receipts = page.events().stream().map(RoomEvent::value).toList();
        return new ReceiptPage(receipts, page.nextOffset().orElse(from));
    }
}
