package io.synap.scripts.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.synap.scripts.CheckoutProcessRunner;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Runs the commands of a page, and compares their output. Immutable.
 *
 * @param ports the ports that pages name, and those that the test uses instead
 */
record ShellTranscriptChecker(BashRunner shell, Map<Integer, Integer> ports) {
    private static final Pattern NUMBER = Pattern.compile("\\b[1-9]\\d{3,4}\\b");
    /** redis-cli prints as on a terminal. Node.js 20 needs a flag for WebSockets, and the compiled form of TypeScript. */
    private static final String FUNCTIONS = """
        redis-cli() { command redis-cli --no-raw "$@"; }
        node() { command node --experimental-websocket --no-warnings "${1/%.ts/.js}" "${@:2}"; }
        """;

    String withPorts(String text) {
        return NUMBER.matcher(text).replaceAll(each -> {
            int number = Integer.parseInt(each.group());
            return ports.getOrDefault(number, number).toString();
        });
    }

    void type(MarkdownCodeBlock block) {
        if (block.isProgram()) {
            CheckoutProcessRunner.ProcessResult ended = shell.run(FUNCTIONS
                    + (block.is("ts") ? "node " : "python3 ")
                    + block.fileName().orElseThrow());
            assertThat(ended.status())
                    .as("%s has printed:%n%s", block.place(), ended.printed())
                    .isZero();
            if (!block.announced().isEmpty()) {
                assertThat(ended.printed().lines()).as(block.place()).containsSubsequence(block.announced());
            }
        }
        block.typed().forEach(each -> type(block, each));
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
