package io.synap.cli.output;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.client.wire.Value;
import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;

class TableColumnsTest {
    private static final TableColumns THINGS =
            new TableColumns().column("name").column("inner size", "facts.size").instant("made", "made_ms");

    private static String printed(OutputFormat format, List<Value> things) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        CliOutput output = new CliOutput(
                out,
                OutputStream.nullOutputStream(),
                new CliOutput.Settings(format, AnsiStyle.PLAIN, AnsiStyle.PLAIN, 0, false, false, false));
        THINGS.print(output, things);
        return out.toString(StandardCharsets.UTF_8);
    }

    private static final List<Value> TWO = List.of(
            new CliResultBuilder()
                    .text("name", "a")
                    .value("facts", new CliResultBuilder().number("size", 7).build())
                    .number("made_ms", 0)
                    .text("more", "x")
                    .build(),
            new Value.Json("{\"name\":\"b\",\"made_ms\":null}"));

    @Test
    void tableOutputShowsTheDeclaredColumnsWithDashesForMissingValues() {
        assertThat(printed(OutputFormat.TABLE, TWO)).isEqualTo("""
            NAME  INNER SIZE  MADE
            a              7  1970-01-01T00:00:00.000Z
            b              -  -
            """);
    }

    @Test
    void jsonOutputIncludesAllFieldsRegardlessOfColumns() {
        assertThat(printed(OutputFormat.JSON, TWO)).isEqualTo("""
            [{"name":"a","facts":{"size":7},"made_ms":0,"more":"x"},{"name":"b","made_ms":null}]
            """);
    }
}
