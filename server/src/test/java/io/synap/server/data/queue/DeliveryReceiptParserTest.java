package io.synap.server.data.queue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.protocol.error.SynapException;
import io.synap.server.core.value.NativeByteString;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the parsing of delivery receipts. */
final class DeliveryReceiptParserTest {
    private static DeliveryReceiptParser parse(String text) {
        return new DeliveryReceiptParser().parse(new NativeByteString().set(text));
    }

    @Test
    void maximumMessageIdAndDeliveryNumberAreParsed() {
        DeliveryReceiptParser receipt = parse("9007199254740991-2147483647");
        assertThat(receipt.id()).isEqualTo((1L << 53) - 1);
        assertThat(receipt.delivery()).isEqualTo(Integer.MAX_VALUE);
        assertThat(parse("7").delivery()).as("the current delivery").isZero();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "0", "-1", "1-", "1-0", "1-2147483648", "1-1-1", "+1", "1 ", "10000000000000000"})
    void malformedReceiptIsRejected(String text) {
        assertThatThrownBy(() -> parse(text)).isInstanceOf(SynapException.class);
    }
}
