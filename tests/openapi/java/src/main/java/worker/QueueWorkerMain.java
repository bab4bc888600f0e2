package worker;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.openapitools.client.ApiClient;
import org.openapitools.client.ApiException;
import org.openapitools.client.api.QueuesApi;
import org.openapitools.client.model.QueueCreateRequest;
import org.openapitools.client.model.QueuePublishRequest;
import org.openapitools.client.model.QueueReceiveRequest;
import org.openapitools.client.model.QueueRejectRequest;
import org.openapitools.client.model.ReceivedMessage;

/** A queue worker on the client that OpenAPI Generator writes. The null arguments are the options of durability. */
public final class QueueWorkerMain {
    private static final String QUEUE = "sums-java";

    private QueueWorkerMain() {}

    public static void main(String[] arguments) throws ApiException {
        ApiClient client = new ApiClient();
        client.updateBaseUri(System.getenv("SYNAP_URL"));
        client.setRequestInterceptor(
                request -> request.header("Authorization", "Bearer " + System.getenv("SYNAP_KEY")));
        QueuesApi queues = new QueuesApi(client);

        queues.queueCreate(QUEUE, null, null, null, new QueueCreateRequest().leaseMs(60_000L));
        for (Object payload : List.of(List.of(1, 2, 3), "poison", List.of(40, 2))) {
            QueuePublishRequest message =
                    new QueuePublishRequest().payload(payload).type(QueuePublishRequest.TypeEnum.JSON);
            queues.queuePublish(QUEUE, null, null, null, message);
        }

        List<Integer> sums = new ArrayList<>();
        QueueReceiveRequest poll =
                new QueueReceiveRequest().max(10L).waitMs(10_000L).type(QueueReceiveRequest.TypeEnum.JSON);
        for (ReceivedMessage message :
                queues.queueReceive(QUEUE, null, null, null, poll).getMessages()) {
            if (message.getPayload() instanceof List<?> numbers) {
                sums.add(numbers.stream().mapToInt(Integer.class::cast).sum());
                queues.queueAck(QUEUE, message.getReceipt(), null, null, null);
            } else {
                queues.queueReject(
                        QUEUE, message.getReceipt(), null, null, null, new QueueRejectRequest().error("no array"));
            }
        }

        var stats = queues.queueStats(QUEUE, null, null).getStats();
        expect(List.of(6, 42), sums);
        expect(0L, stats.getDepth());
        expect(1L, stats.getDeadLetters());
    }

    private static void expect(Object expected, Object actual) {
        if (!Objects.equals(expected, actual)) {
            throw new IllegalStateException("expected " + expected + ", but got " + actual);
        }
    }
}
