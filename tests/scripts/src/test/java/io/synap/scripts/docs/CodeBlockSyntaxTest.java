package io.synap.scripts.docs;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.synap.scripts.CheckoutProcessRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The code blocks of all pages can be parsed. Each test adds a wrong block, which must be the only one that is found. */
final class CodeBlockSyntaxTest {
    private static final List<MarkdownPage> PAGES = MarkdownPage.all();
    private static final String WRONG = "wrong.md:1";

    /** These tests need no archive of the server's classes. */
    private static final Map<String, String> WITHOUT_SERVER = Map.of("SYNAP_JAVA_OPTS", "");

    @TempDir
    private Path folder;

    private static List<MarkdownCodeBlock> blocksAnd(String language, String wrong) {
        return Stream.concat(
                        PAGES.stream(),
                        Stream.of(MarkdownPage.of("wrong.md", "```" + language + "\n" + wrong + "\n```")))
                .flatMap(page -> page.blocks().stream())
                .toList();
    }

    @Test
    void codeBlocksInDocsHaveNoUnknownAnnotations() {
        Set<String> known = Set.of(
                MarkdownCodeBlock.FRAGMENT,
                MarkdownCodeBlock.MANUAL,
                MarkdownCodeBlock.EVENTUALLY,
                MarkdownCodeBlock.UNCHECKED,
                MarkdownCodeBlock.ORDERS);
        assertThat(blocksAnd("ts fragement", "").stream()
                        .filter(block -> !known.containsAll(block.marks()))
                        .map(MarkdownCodeBlock::place))
                .containsExactly(WRONG);
    }

    @Test
    void excerptsMatchTheOrdersExample() throws IOException {
        Path example = CheckoutProcessRunner.CHECKOUT.resolve("docs/examples/orders");
        StringBuilder sources = new StringBuilder(Files.readString(example.resolve("pom.xml")));
        try (Stream<Path> files = Files.walk(example.resolve("src"))) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                sources.append(Files.readString(file));
            }
        }
        String text = sources.toString().replaceAll("\\s+", " ");

        assertThat(blocksAnd("java orders", "record Order() {}").stream()
                        .filter(block -> block.marked(MarkdownCodeBlock.ORDERS))
                        .filter(block -> !text.contains(block.text().replaceAll("\\s+", " ")))
                        .map(MarkdownCodeBlock::place))
                .containsExactly(WRONG);
    }

    @Test
    void jsonBlocksInDocsHaveValidSyntax() {
        assertThat(unreadable(new ObjectMapper(), "json", "{\"a\": 1,}"))
                .singleElement()
                .asString()
                .startsWith(WRONG);
    }

    @Test
    void yamlBlocksInDocsHaveValidSyntax() {
        assertThat(unreadable(new YAMLMapper(), "yaml", "a: [1"))
                .singleElement()
                .asString()
                .startsWith(WRONG);
    }

    private static List<String> unreadable(ObjectMapper mapper, String language, String wrong) {
        List<String> found = new ArrayList<>();
        for (MarkdownCodeBlock block : blocksAnd(language, wrong)) {
            if (block.is(language) && !block.marked(MarkdownCodeBlock.FRAGMENT)) {
                try (var values = mapper.readerFor(JsonNode.class).readValues(block.text())) {
                    var _ = values.readAll();
                } catch (IOException e) {
                    found.add(block.place() + ": " + e.getMessage());
                }
            }
        }
        return found;
    }

    @Test
    void shellBlocksInDocsHaveValidSyntax() throws IOException {
        write(blocksAnd("", "$ echo (a)\na"), MarkdownCodeBlock::shell);
        assertThat(new BashRunner(folder, WITHOUT_SERVER)
                        .run("for file in *; do bash -n \"$file\" 2>/dev/null || echo \"$file\"; done")
                        .printed()
                        .lines())
                .containsExactly(WRONG);
    }

    @Test
    @Tag("ci")
    void pythonBlocksInDocsHaveValidSyntax() throws IOException {
        CheckoutProcessRunner.require("python3");
        write(blocksAnd("python", "print(1"), block -> block.is("python") ? block.text() : "");
        assertThat(new BashRunner(folder, WITHOUT_SERVER).run("""
            python3 -c '
            import ast, pathlib
            for file in pathlib.Path().iterdir():
                try: ast.parse(file.read_bytes())
                except SyntaxError: print(file)'
            """).printed().lines())
                .containsExactly(WRONG);
    }

    private void write(List<MarkdownCodeBlock> blocks, Function<MarkdownCodeBlock, String> code) throws IOException {
        for (MarkdownCodeBlock block : blocks) {
            if (!code.apply(block).isEmpty()) {
                Files.writeString(folder.resolve(block.place().replace('/', ' ')), code.apply(block));
            }
        }
    }
}
