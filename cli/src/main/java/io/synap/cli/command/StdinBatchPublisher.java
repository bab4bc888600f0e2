package io.synap.cli.command;

import io.synap.cli.output.CliOutput;
import io.synap.cli.output.CliResultBuilder;
import io.synap.cli.output.ProgressBar;
import io.synap.client.SynapClient;
import java.io.InputStream;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Publishes the lines of standard input in batches. Immutable.
 *
 * @param isJson whether a line is a JSON object with API fields, rather than just the payload
 * @param size the maximum number of lines per request
 */
public record StdinBatchPublisher(boolean isJson, long size, InputEncoding encoding) {
    private static final CliParameter<Boolean> BATCH = CliParameter.flag(
            "--batch", "", "Read standard input: one JSON object per line, with the fields of the API.");
    private static final CliParameter<Boolean> LINES =
            CliParameter.flag("--lines", "", "Read standard input: each non-blank line is published unchanged.");
    private static final CliParameter<Long> SIZE = CliParameter.number(
                    "--batch-size N",
                    "",
                    "Maximum number of lines per call; default: " + LineBatchSender.LINES_DEFAULT + ".")
            .withDefault(LineBatchSender.LINES_DEFAULT);

    public static final List<CliParameter<?>> PARAMETERS = List.of(BATCH, LINES, SIZE, InputEncoding.NAME);

    /** Whether standard input is to be published. */
    public static boolean isUsed(CliInvocation run) {
        return run.has(BATCH) || run.has(LINES);
    }

    /**
     * Publishes standard input. The options of the command are the defaults of each line.
     *
     * @param list the field of the request that holds the lines
     * @param content the field of a line that holds the content
     * @param noun what is published, such as {@code messages}
     */
    public static int publish(CliInvocation run, String command, String list, String content, String noun) {
        SynapClient client = run.client();
        long published = new StdinBatchPublisher(!run.has(LINES), run.get(SIZE), InputEncoding.of(run))
                .send(
                        run.context().in(),
                        run.output(),
                        content,
                        run::addOptionsTo,
                        lines -> client.command(
                                command,
                                run.argumentFields().objects(list, lines).build()));
        run.output().done(new CliResultBuilder().number("published", published).build(), published + " " + noun);
        return ExitCodes.OK;
    }

    /**
     * Sends all lines and shows the progress.
     *
     * @param defaults adds fields that a line does not have
     * @param sender sends one request
     * @return the number of acknowledged lines
     */
    long send(
            InputStream in,
            CliOutput output,
            String content,
            Consumer<CliRequestBuilder> defaults,
            Function<List<CliRequestBuilder>, CompletionStage<?>> sender) {
        if (size < 1) {
            throw new IllegalArgumentException("'--batch-size' must be at least 1");
        }
        try (ProgressBar progress = output.progress("publish", 0)) {
            new LineBatchSender<>("published", size, sender, progress)
                    .sendAll(new InputLineReader(in, encoding), (line, number) -> {
                        CliRequestBuilder fields = parseLine(line, number, content);
                        defaults.accept(fields);
                        return fields;
                    });
            return progress.done();
        }
    }

    private CliRequestBuilder parseLine(byte[] line, long number, String content) {
        return isJson
                ? JsonToRequestConverter.toRequest(line, "line " + number)
                : new CliRequestBuilder().bytes(content, line);
    }
}
