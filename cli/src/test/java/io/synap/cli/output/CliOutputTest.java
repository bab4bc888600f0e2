package io.synap.cli.output;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.client.wire.Value;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;

final class CliOutputTest {
    private static final Value ANN =
            new CliResultBuilder().text("name", "Ann").number("age", 7).build();
    private static final Value ZOE = new CliResultBuilder()
            .text("name", "Zoë\u001b[31m")
            .number("age", 1234)
            .text("note", "two\nlines")
            .build();

    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();

    private CliOutput output(OutputFormat format, int width, boolean terminal) {
        return new CliOutput(
                out,
                err,
                new CliOutput.Settings(format, AnsiStyle.PLAIN, AnsiStyle.PLAIN, width, terminal, terminal, false));
    }

    private String printed() {
        return out.toString(StandardCharsets.UTF_8);
    }

    @Test
    void numbersInTablesAreAlignedRight() {
        output(OutputFormat.TABLE, 0, false).rows(List.of("name", "age", "note"), List.of(ANN, ZOE));
        assertThat(printed()).isEqualTo("""
            NAME          AGE  NOTE
            Ann             7  -
            Zoë\\x1b[31m  1234  two\\nlines
            """);
    }

    @Test
    void tableRowsAreTruncatedToTheTerminalWidth() {
        Value row = new CliResultBuilder()
                .text("key", "k")
                .text("value", "x".repeat(50))
                .build();
        output(OutputFormat.TABLE, 20, true).rows(List.of("key", "value"), List.of(row));
        assertThat(printed().lines()).allMatch(line -> line.length() <= 20).anyMatch(line -> line.endsWith("x…"));
    }

    @Test
    void jsonFormatPrintsRowsAsOneArray() {
        output(OutputFormat.JSON, 0, false).rows(List.of("name"), List.of(ANN));
        assertThat(printed()).isEqualTo("[{\"name\":\"Ann\",\"age\":7}]\n");
    }

    @Test
    void tableFormatPrintsANestedObjectAsDottedFieldNamesWithValues() {
        Value nested =
                new CliResultBuilder().value("who", ANN).flag("ready", true).build();
        output(OutputFormat.TABLE, 0, false).result(nested);
        assertThat(printed()).isEqualTo("""
            who.name  Ann
            who.age   7
            ready     yes
            """);
    }

    @Test
    void controlCharactersAreEscapedOnATerminal() {
        output(OutputFormat.TABLE, 80, true).result(new Value.Text("a\u001b]0;title\u0007\nb"));
        assertThat(printed()).isEqualTo("a\\x1b]0;title\\x07\nb\n");
    }

    @Test
    void coloredOutputStillEscapesAnsiCodesInEventPayloads() {
        CliEventLineBuilder line = new CliEventLineBuilder(AnsiStyle.COLORED)
                .name(new Value.Text("key"))
                .content(new Value.Text("\u001b[31m"));
        output(OutputFormat.TABLE, 80, true).styledEvent(ANN, line.toString());
        assertThat(printed()).isEqualTo("\u001b[36mkey\u001b[0m  \\x1b[31m\n");
    }

    @Test
    void controlCharactersAreNotEscapedWhenStdoutIsAPipe() {
        output(OutputFormat.TABLE, 0, false).result(new Value.Text("a\u001b[0m"));
        assertThat(printed()).isEqualTo("a\u001b[0m\n");
    }

    @Test
    void storedJsonIsEmbeddedUnquotedInJsonOutput() {
        Value value = new CliResultBuilder()
                .value("value", new Value.Json("{\"a\": [1]}"))
                .value("rate", new Value.Fraction(0.5))
                .build();
        output(OutputFormat.JSON, 0, false).result(value);
        assertThat(printed()).isEqualTo("{\"value\":{\"a\": [1]},\"rate\":0.5}\n");
        assertThat(JsonValueParser.parse(printed()).get("value").get("a").elements())
                .containsExactly(new Value.Whole(1));
    }

    @Test
    void statusMessagesArePrintedToStderrNotStdout() {
        output(OutputFormat.JSON, 0, false).note("listening");
        assertThat(printed()).isEmpty();
        assertThat(err.toString(StandardCharsets.UTF_8)).isEqualTo("listening\n");
    }

    @Test
    void printingToABrokenPipeThrowsUncheckedIoException() {
        OutputStream closed = new OutputStream() {
            @Override
            public void write(int octet) throws IOException {
                throw new IOException("Broken pipe");
            }
        };
        CliOutput output = new CliOutput(
                closed,
                err,
                new CliOutput.Settings(OutputFormat.TABLE, AnsiStyle.PLAIN, AnsiStyle.PLAIN, 0, false, false, false));
        assertThatThrownBy(() -> output.result(new Value.Text("x"))).isInstanceOf(UncheckedIOException.class);
    }
}
