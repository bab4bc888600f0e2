package io.synap.scripts.docs;

import io.synap.scripts.CheckoutProcessRunner;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A Markdown file. Immutable.
 *
 * @param name the path from the project's root
 * @param prose the text without its code blocks
 */
record MarkdownPage(String name, String prose, List<MarkdownCodeBlock> blocks) {
    private static final Set<String> NOT_WRITTEN = Set.of("target", "node_modules", "data", "dist", "build");
    private static final Pattern FENCED = Pattern.compile("(?ms)^( *)```([^\\n`]*)\\n(.*?)^ *```$");
    private static final Pattern LINK = Pattern.compile("]\\(([^)\\s]+)[^)]*\\)|(?:src|href)=\"([^\"]+)\"");
    private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.+)");

    /** All pages of the project. */
    static List<MarkdownPage> all() {
        return below(CheckoutProcessRunner.CHECKOUT)
                .sorted()
                .map(file ->
                        read(CheckoutProcessRunner.CHECKOUT.relativize(file).toString()))
                .toList();
    }

    private static Stream<Path> below(Path path) {
        String name = path.getFileName().toString();
        if (!Files.isDirectory(path)) {
            return name.endsWith(".md") ? Stream.of(path) : Stream.empty();
        }
        if (!path.equals(CheckoutProcessRunner.CHECKOUT) && (NOT_WRITTEN.contains(name) || name.startsWith("."))) {
            return Stream.empty();
        }
        try (Stream<Path> inside = Files.list(path)) {
            return inside.toList().stream().flatMap(MarkdownPage::below);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static MarkdownPage read(String name) {
        try {
            return of(name, Files.readString(CheckoutProcessRunner.CHECKOUT.resolve(name)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static MarkdownPage of(String name, String text) {
        List<MarkdownCodeBlock> blocks = new ArrayList<>();
        Matcher matcher = FENCED.matcher(text);
        while (matcher.find()) {
            long line = text.substring(0, matcher.start()).lines().count() + 1;
            List<String> words = List.of(matcher.group(2).strip().split(" +", -1));
            String code = matcher.group(3).indent(-matcher.group(1).length());
            blocks.add(
                    new MarkdownCodeBlock(name + ":" + line, words.getFirst(), words.subList(1, words.size()), code));
        }
        return new MarkdownPage(name, matcher.replaceAll(""), blocks);
    }

    /** The targets of links and images that are no addresses in the internet. */
    List<String> links() {
        return LINK.matcher(prose.replaceAll("`[^`\\n]*`", ""))
                .results()
                .map(each -> each.group(1) == null ? each.group(2) : each.group(1))
                .filter(target -> !target.matches("[a-z]+:.*"))
                .toList();
    }

    /** The anchors that GitHub gives to the headings. */
    Set<String> anchors() {
        Set<String> anchors = new HashSet<>();
        HEADING.matcher(prose).results().forEach(heading -> {
            String anchor = heading.group(1)
                    .toLowerCase(Locale.ROOT)
                    .replaceAll("]\\([^)]*\\)|[^\\p{L}\\p{N}_ -]", "")
                    .replace(' ', '-');
            String unique = anchor;
            for (int repeat = 1; !anchors.add(unique); repeat++) {
                unique = anchor + "-" + repeat;
            }
        });
        return anchors;
    }
}
