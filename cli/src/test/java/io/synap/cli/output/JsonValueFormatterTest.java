package io.synap.cli.output;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.client.wire.Value;
import org.junit.jupiter.api.Test;

final class JsonValueFormatterTest {
    @Test
    void c1ControlsAreEscapedInTextAndInStoredJson() {
        assertThat(JsonValueFormatter.of(new Value.Text("~\u0080a\u009b\u009f¡é")))
                .isEqualTo("\"~\\u0080a\\u009B\\u009F¡é\"");
        assertThat(JsonValueFormatter.of(new Value.Json("[\"\u009b\"]"))).isEqualTo("[\"\\u009B\"]");
    }
}
