package io.synap.logs.ingest.shipper;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.protocol.error.SynapException;
import java.util.HexFormat;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BinaryProtobufReaderTest {
    @ParameterizedTest
    @CsvSource({
        "0880ff80ffffff80ff80ff0801, unterminated varint before byte 11",
        "0880, unterminated varint before byte 2",
        "0a818080801061, the field at byte 6 is longer than its message",
        "090102, the field at byte 1 is longer than its message",
        "0b0c, an invalid tag before byte 1"
    })
    void readingAMalformedProtobufFieldThrowsAnErrorThatStatesTheDefect(String hex, String reason) {
        byte[] bytes = HexFormat.of().parseHex(hex);
        assertThatThrownBy(new BinaryProtobufReader(bytes, 0, bytes.length)::next)
                .isInstanceOf(SynapException.class)
                .hasMessage("protobuf: " + reason);
    }
}
