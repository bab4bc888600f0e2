package io.synap.scripts.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.synap.scripts.CheckoutProcessRunner;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Runs the commands of a page, and compares their output. Immutable.
 *
 * @param ports the ports that pages name, and those that the test uses instead
 */
record ShellTranscriptChecker(BashRunner shell, Map<Integer, Integer> ports) {
    private static final Pattern NUMBER = Pattern.compile("\\b[1-9]\\d{3,4}\\b");
    private static final Pattern PROGRAM_START = Pattern.compile("^(node|python3) [\\w-]+\\.(ts|py)\\b");
    /** redis-cli prints as on a terminal. */
    private static final String FUNCTIONS = """
        redis-cli() { command redis-cli --no-raw "$@"; }
        """;

    String withPorts(String text) {
        return NUMBER.matcher(text).replaceAll(each -> {
            int number = Integer.parseInt(each.group());
            return ports.getOrDefault(number, number).toString();
        });
    }

    void type(MarkdownCodeBlock block) {
        if (block.isProgram()) {
            String printed = succeed(block.place(), startCommand(block));
            if (!block.announced().isEmpty()) {
                assertThat(printed.lines()).as(block.place()).containsSubsequence(block.announced());
            }
        }
        block.typed().forEach(each -> type(block, each));
    }

    /** Starts the block's programs again. They must succeed, but their output depends on what the first run has left. */
    void repeatPrograms(MarkdownCodeBlock block) {
        Stream<String> typed = block.typed().stream().map(MarkdownCodeBlock.Typed::command);
        (block.isProgram() ? Stream.of(startCommand(block)) : typed.filter(PROGRAM_START.asPredicate()))
                .forEach(command -> succeed(block.place() + " at its second start", withPorts(command)));
    }

    private static String startCommand(MarkdownCodeBlock program) {
        return (program.is("ts") ? "node " : "python3 ") + program.fileName().orElseThrow();
    }

    private String succeed(String place, String command) {
        CheckoutProcessRunner.ProcessResult ended = shell.run(FUNCTIONS + command);
        assertThat(ended.status())
                .as("%s has printed:%n%s", place, ended.printed())
                .isZero();
        return ended.printed();
    }

    void type(MarkdownCodeBlock block, MarkdownCodeBlock.Typed typed) {
        if (block.marked(MarkdownCodeBlock.EVENTUALLY)) {
            await().atMost(BashRunner.TIME_MAX).pollInSameThread().untilAsserted(() -> type(block.place(), typed));
        } else {
            type(block.place(), typed);
        }
    }

    private void type(String place, MarkdownCodeBlock.Typed typed) {
        String output = shell.run(FUNCTIONS + withPorts(typed.command())).printed();
        assertThat(typed.accepts(output))
                .withFailMessage(
                        "%s: %s%nprinted:%n%s%nbut the page has:%n%s", place, typed.command(), output, typed.printed())
                .isTrue();
    }
}
