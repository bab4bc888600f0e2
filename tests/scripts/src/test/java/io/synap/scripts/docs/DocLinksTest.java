package io.synap.scripts.docs;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.scripts.CheckoutProcessRunner;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** The links between the pages. */
final class DocLinksTest {
    private static final List<MarkdownPage> PAGES = MarkdownPage.all();

    @Test
    void documentationHasNoBrokenLinksOrAnchors() {
        assertThat(PAGES).hasSizeGreaterThan(50);
        assertThat(broken(PAGES)).isEmpty();
    }

    @Test
    void everyPageIsReachableFromTheReadme() {
        assertThat(unreachable(PAGES)).isEmpty();
    }

    @Test
    void checkerDetectsBrokenLinksAndUnreachablePages() {
        List<MarkdownPage> pages = List.of(
                MarkdownPage.of(
                        "README.md", "# A `b`, c\n# A b c\n[1](#a-b-c-1) [2](#a) [3](docs/none.md) `[4](code)`"),
                MarkdownPage.of("docs/keys.md", "[1](../README.md#a-b-c) [2](../README.md#d)"));
        assertThat(broken(pages))
                .containsExactly("README.md: #a", "README.md: docs/none.md", "docs/keys.md: ../README.md#d");
        assertThat(unreachable(pages)).containsExactly("docs/keys.md");
    }

    private static List<String> broken(List<MarkdownPage> pages) {
        Map<Path, MarkdownPage> byFile = byFile(pages);
        List<String> broken = new ArrayList<>();
        for (MarkdownPage page : pages) {
            for (String link : page.links()) {
                Path file = target(page, link);
                MarkdownPage target = byFile.get(file);
                String anchor = link.replaceFirst("^[^#]*#?", "");
                if (!Files.exists(file)
                        || (!anchor.isEmpty()
                                && (target == null || !target.anchors().contains(anchor)))) {
                    broken.add(page.name() + ": " + link);
                }
            }
        }
        return broken;
    }

    /** A link to a folder reaches all pages in it. The README of a package counts as an additional root. */
    private static List<String> unreachable(List<MarkdownPage> pages) {
        Map<Path, MarkdownPage> left = new HashMap<>(byFile(pages));
        List<MarkdownPage> reached =
                new ArrayList<>(List.of(left.remove(CheckoutProcessRunner.CHECKOUT.resolve("README.md"))));
        while (!reached.isEmpty()) {
            MarkdownPage page = reached.removeLast();
            for (String link : page.links()) {
                Path target = target(page, link);
                left.keySet().stream()
                        .filter(file -> target.equals(file) || target.equals(file.getParent()))
                        .toList()
                        .forEach(file -> reached.add(left.remove(file)));
            }
        }
        return left.values().stream()
                .map(MarkdownPage::name)
                .filter(name -> !name.matches("clients/\\w+/README.md"))
                .sorted()
                .toList();
    }

    private static Map<Path, MarkdownPage> byFile(List<MarkdownPage> pages) {
        return pages.stream()
                .collect(Collectors.toMap(page -> CheckoutProcessRunner.CHECKOUT.resolve(page.name()), page -> page));
    }

    private static Path target(MarkdownPage page, String link) {
        Path file = CheckoutProcessRunner.CHECKOUT.resolve(page.name());
        String path = link.replaceFirst("#.*", "");
        return path.isEmpty() ? file : file.resolveSibling(path).normalize();
    }
}
