package io.synap.cli.output;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.client.wire.Value;
import org.junit.jupiter.api.Test;

class PlainTextFormatterTest {
    @Test
    void tableCellThatStartsWithTheBase64MarkerIsItselfEncodedToAvoidAmbiguity() {
        assertThat(PlainTextFormatter.cell(new Value.Text("base64:/w=="))).isEqualTo("base64:YmFzZTY0Oi93PT0=");
        assertThat(PlainTextFormatter.cell(new Value.Text("/w=="))).isEqualTo("/w==");
        assertThat(PlainTextFormatter.of(new Value.Text("base64:/w=="))).isEqualTo("base64:/w==");
    }
}
