package io.synap.scripts.docs;

import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A fenced block of a page. Immutable.
 *
 * @param place the page and the line
 * @param marks the words after the language, such as {@code ts fragment}
 */
record MarkdownCodeBlock(String place, String language, List<String> marks, String text) {
    /** The block is a part of a program or a document. It is not run. */
    static final String FRAGMENT = "fragment";
    /** The block needs programs that the tests do not have, such as Kafka. Run it yourself when you change it. */
    static final String MANUAL = "manual";
    /** The commands of the block are repeated until they print what the page has. */
    static final String EVENTUALLY = "eventually";
    /** The names in the block belong to another program, or are wrong on purpose. */
    static final String UNCHECKED = "unchecked";

    /** The block is an excerpt of {@code docs/examples/orders}. */
    static final String ORDERS = "orders";

    private static final Pattern FILE_NAME = Pattern.compile("\\A(?:#|//|--) ([\\w-]+\\.\\w+)\\n");
    private static final Pattern ANNOUNCED = Pattern.compile("(?m)(?:print|console\\.log)\\(.*\\);? +(?:#|//) (.+)$");
    /** A command continues after a backslash, and while a single quote is open. */
    private static final Pattern TYPED =
            Pattern.compile("(?m)^\\$ ((?:[^'\\\\\\n]++|\\\\[\\s\\S]|'[^']*'|')+)\\n((?:(?!\\$ ).*\\n)*)");

    /** A command after the prompt {@code $}, and the lines that follow it. */
    record Typed(String command, String printed) {
        /** In the page … stands for anything in a line. Columns are as wide as what is in them. */
        boolean accepts(String output) {
            return withSingleSpaces(output)
                    .matches(Stream.of(withSingleSpaces(printed).split("…", -1))
                            .map(Pattern::quote)
                            .collect(Collectors.joining(".*")));
        }

        private static String withSingleSpaces(String text) {
            return text.strip().replaceAll(" +", " ");
        }
    }

    boolean is(String... languages) {
        return List.of(languages).contains(language);
    }

    boolean marked(String mark) {
        return marks.contains(mark);
    }

    boolean runs() {
        return !marked(FRAGMENT) && !marked(MANUAL);
    }

    /** The file that a comment in the first line names. A program without one is named after its line. */
    Optional<String> fileName() {
        return FILE_NAME
                .matcher(text)
                .results()
                .map(each -> each.group(1))
                .findFirst()
                .or(() -> Optional.of("line" + place.replaceFirst(".*:", "") + (is("ts") ? ".ts" : ".py"))
                        .filter(_ -> isProgram()));
    }

    /** Whether the block is executed where it stands, and not by a later command. */
    boolean isProgram() {
        return is("ts", "python") && !FILE_NAME.matcher(text).find();
    }

    /** The lines that the comments behind {@code print} and {@code console.log} announce. */
    List<String> announced() {
        return ANNOUNCED.matcher(text).results().map(each -> each.group(1)).toList();
    }

    List<Typed> typed() {
        return TYPED.matcher(is("", "console") ? text : "")
                .results()
                .map(each -> new Typed(each.group(1), each.group(2)))
                .toList();
    }

    /** What a shell would execute; empty if the block has something else. */
    String shell() {
        return is("sh", "bash")
                ? text
                : typed().stream().map(each -> each.command() + "\n").collect(Collectors.joining());
    }
}
