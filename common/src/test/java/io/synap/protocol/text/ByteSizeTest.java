package io.synap.protocol.text;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ByteSizeTest {
    @ParameterizedTest
    @CsvSource({
        "0, 0, 0",
        "1, 1, 1",
        "1000b, 1000, 1000",
        "1024, 1024, 1kb",
        "64KB, 65536, 64kb",
        "1536kb, 1572864, 1536kb",
        "10m, 10485760, 10mb",
        "512MiB, 536870912, 512mb",
        "512Mi, 536870912, 512mb",
        "1 GB, 1073741824, 1gb",
        "1.5g, 1610612736, 1536mb",
        "3tb, 3298534883328, 3tb",
        "9223372036854775807, 9223372036854775807, 9223372036854775807"
    })
    void parsesSizesAndFormatsThemWithLargestExactUnit(String text, long bytes, String shortest) {
        assertThat(ByteSize.parse(text)).hasValue(bytes);
        assertThat(ByteSize.format(bytes)).isEqualTo(shortest);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "kb", "-1", "+1", "1.5", "1,5gb", "1 elephant", "0x10", "9999999999gb"})
    void invalidSizeIsRejected(String text) {
        assertThat(ByteSize.parse(text)).isEmpty();
    }
}
