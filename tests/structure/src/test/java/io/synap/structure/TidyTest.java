package io.synap.structure;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.util.JavacTask;
import com.sun.source.util.SourcePositions;
import com.sun.source.util.Trees;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Enforces the project's style rules. Exemptions and their reasons are listed in
 * {@code tests/structure/exceptions.txt}.
 */
@Tag("ci")
final class TidyTest {
    private static final String LEFTOVER_WORDS = String.join("|", "TO" + "DO", "FIX" + "ME", "XX" + "X");
    private static final Pattern LEFTOVER = Pattern.compile("(?=[TFX])\\b(" + LEFTOVER_WORDS + ")\\b");
    private static final Pattern MACHINE_PATH = Pattern.compile("/(?<![\\w.}~*$-]/)(work|root|home/\\w+|Users/\\w+)/");
    private static final Set<String> VAGUE_PACKAGES = Set.of("impl", "util", "utils", "common", "manager", "service");

    /** A compiler task retains all its syntax trees, and those of the whole project fill the heap. */
    private static final int PARSED_FILES_MAX = 100;

    private final RepositoryFiles project = RepositoryFiles.open();

    @Test
    void sourcesHaveNoLintViolations() throws IOException {
        List<LintViolation> findings = new ArrayList<>();
        List<Path> sources = project.sources();
        assertThat(sources).as("sources found").hasSizeGreaterThan(20);
        for (int from = 0; from < sources.size(); from += PARSED_FILES_MAX) {
            findings.addAll(lint(sources.subList(from, Math.min(sources.size(), from + PARSED_FILES_MAX))));
        }
        findings.addAll(leftovers());
        findings.addAll(machinePaths());
        findings.addAll(packageFindings());
        LintExemptions exceptions = new LintExemptions(project.root().resolve("tests/structure/exceptions.txt"));
        assertThat(String.join("\n", exceptions.remaining(findings))).isEmpty();
    }

    private List<LintViolation> lint(List<Path> sources) throws IOException {
        List<LintViolation> findings = new ArrayList<>();
        JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
        try (StandardJavaFileManager manager = compiler.getStandardFileManager(null, null, null)) {
            var task = (JavacTask) compiler.getTask(
                    null, manager, null, List.of("-proc:none"), null, manager.getJavaFileObjectsFromPaths(sources));
            SourcePositions positions = Trees.instance(task).getSourcePositions();
            for (CompilationUnitTree unit : task.parse()) {
                Path file = Path.of(unit.getSourceFile().toUri());
                String source = unit.getSourceFile().getCharContent(false).toString();
                findings.addAll(new JavaLintRules(unit, positions, project.place(file), source).check());
            }
        }
        return findings;
    }

    private List<LintViolation> leftovers() throws IOException {
        return matches(
                project.sources(),
                LEFTOVER,
                "leftover",
                "unfinished work: finish it, or describe it where work is kept");
    }

    private List<LintViolation> machinePaths() throws IOException {
        return matches(project.texts(), MACHINE_PATH, "machine-path", "a path of one machine: make it relative");
    }

    private List<LintViolation> matches(Collection<Path> files, Pattern pattern, String rule, String advice)
            throws IOException {
        List<LintViolation> findings = new ArrayList<>();
        for (Path file : files) {
            int number = 0;
            for (String line : Files.readAllLines(file, StandardCharsets.ISO_8859_1)) {
                number++;
                if (pattern.matcher(line).find()) {
                    findings.add(new LintViolation(rule, project.place(file), number, advice + ": " + line.strip()));
                }
            }
        }
        return findings;
    }

    private List<LintViolation> packageFindings() {
        List<LintViolation> findings = new ArrayList<>();
        List<Path> folders = project.sources().stream()
                .filter(source -> project.place(source).contains("/src/main/java/"))
                .map(Path::getParent)
                .distinct()
                .toList();
        for (Path folder : folders) {
            String place = project.place(folder);
            if (!Files.exists(folder.resolve("package-info.java"))) {
                findings.add(new LintViolation(
                        "package-info", place, 1, "no package-info.java: say in a sentence what lives here"));
            }
            if (VAGUE_PACKAGES.contains(folder.getFileName().toString())) {
                findings.add(new LintViolation("vague-package", place, 1, "name the feature, not the kind of class"));
            }
        }
        return findings;
    }
}
