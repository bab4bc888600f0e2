package orders;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.synap.junit.SynapTest;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;

@SynapTest
@SpringBootTest
class OrdersTest {
    @Test
    void orderGetsAReceipt(@Autowired OrderController controller) {
        controller.place("7", "tea", 2);

        await().untilAsserted(() -> assertThat(controller.receipts(0).receipts())
                .extracting(Receipt::text)
                .containsExactly("2 x tea"));
    }
}
