package io.synap.cli.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.cli.output.AnsiStyle;
import io.synap.cli.output.CliOutput;
import io.synap.cli.output.OutputFormat;
import io.synap.client.error.ClientFault;
import io.synap.client.error.IndeterminateException;
import io.synap.client.error.SynapClientException;
import io.synap.client.wire.Value;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class StdinBatchPublisherTest {
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();
    private final List<Integer> calls = new ArrayList<>();

    private static StdinBatchPublisher options(boolean isJson, int size) {
        return new StdinBatchPublisher(isJson, size, new InputEncoding(Optional.empty()));
    }

    private long send(StdinBatchPublisher options, String in) {
        CliOutput output = new CliOutput(
                OutputStream.nullOutputStream(),
                err,
                new CliOutput.Settings(OutputFormat.TABLE, AnsiStyle.PLAIN, AnsiStyle.PLAIN, 0, false, false, false));
        return options.send(
                new ByteArrayInputStream(in.getBytes(StandardCharsets.UTF_8)),
                output,
                "payload",
                line -> line.number("priority", 3),
                this::answer);
    }

    /** The third call fails. */
    private CompletionStage<Value> answer(List<CliRequestBuilder> lines) {
        calls.add(lines.size());
        return calls.size() == 3
                ? CompletableFuture.failedStage(SynapClientException.of(ClientFault.CONNECTION_LOST))
                : CompletableFuture.completedStage(Value.nothing());
    }

    private static String lines(int count) {
        return IntStream.range(0, count).mapToObj(each -> "line " + each + "\n").collect(Collectors.joining());
    }

    @Test
    void linesArePublishedInBatchesOfTheConfiguredSize() {
        assertThat(send(options(false, 4), lines(7))).isEqualTo(7);
        assertThat(calls).containsExactly(4, 3);
    }

    @Test
    void batchWithAnUnknownOutcomeIsNamedAndIsTheLastThatIsSent() {
        StdinBatchPublisher options = options(false, 2);
        assertThatThrownBy(() -> send(options, lines(8)))
                .hasMessageStartingWith("lines 5 to 6: ")
                .hasMessageEndingWith("; the lines before them were published")
                .hasCauseInstanceOf(IndeterminateException.class);
        assertThat(calls).containsExactly(2, 2, 2);
        assertThat(err.toString(StandardCharsets.UTF_8)).startsWith("publish  4 in ");
    }

    @Test
    void invalidJsonErrorIncludesLineNumber() {
        StdinBatchPublisher options = options(true, 500);
        assertThatThrownBy(() -> send(options, "{\"payload\":1}\n\n[1]\n"))
                .hasMessage("line 3 is not a JSON object; the lines before it were published");
        assertThatThrownBy(() -> send(options, "{“payload”:1}"))
                .hasMessageStartingWith("line 1 is not valid JSON: Unexpected character ('“'");
    }

    @Test
    void fieldInAJsonInputLineOverridesTheDefaultValue() {
        CliRequestBuilder line =
                JsonToRequestConverter.toRequest("{\"priority\":9}".getBytes(StandardCharsets.UTF_8), "line 1");
        int before = line.build().size();
        line.number("priority", 3);
        assertThat(line.build().size()).isEqualTo(before);
    }
}
