package io.synap.scripts.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import io.synap.scripts.CheckoutProcessRunner;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.ToolProvider;

/**
 * Runs the examples of the Java client's pages that connect to the local server or declare something, in the test's JVM.
 * The other examples need data that no page creates, so the client's own tests only compile them. Stateless.
 */
final class JavaExampleRunner {
    private static final Pattern PAGES = Pattern.compile("docs/clients/java(?!-embedded|-testing|-spring).*");
    private static final String ADDRESS = "127.0.0.1:15500";
    private static final Pattern RUNS = Pattern.compile(ADDRESS + "|\\.(create|getOrCreate|declare)\\w*\\(");

    private JavaExampleRunner() {}

    /** Compiles the examples into the folder, runs all of them in the order of their pages, and runs them again. */
    static void runTwice(Path folder, int port) throws IOException {
        List<MarkdownCodeBlock> examples = MarkdownPage.all().stream()
                .filter(page -> PAGES.matcher(page.name()).matches())
                .flatMap(page -> page.blocks().stream())
                .filter(block -> block.is("java")
                        && block.runs()
                        && RUNS.matcher(block.text()).find())
                .toList();
        assertThat(examples).hasSizeGreaterThan(5);
        compile(examples, folder, port);

        URL[] classes = {folder.toUri().toURL()};
        try (URLClassLoader loader = new URLClassLoader(classes, JavaExampleRunner.class.getClassLoader())) {
            for (String start : List.of("first", "second")) {
                for (int i = 0; i < examples.size(); i++) {
                    run(loader, "Example" + i, examples.get(i).place() + " at its " + start + " start");
                }
            }
        }
    }

    private static void run(ClassLoader loader, String name, String place) {
        assertTimeoutPreemptively(
                BashRunner.TIME_MAX,
                () -> {
                    Class<?> example = loader.loadClass(name);
                    try {
                        example.getMethod("run").invoke(example.getConstructor().newInstance());
                    } catch (InvocationTargetException e) {
                        throw new AssertionError(place + " has failed", e.getCause());
                    }
                },
                place);
    }

    private static void compile(List<MarkdownCodeBlock> examples, Path folder, int port) throws IOException {
        String clientImports = clientImports();
        List<String> arguments = new ArrayList<>(List.of("-proc:none", "-d", folder.toString()));
        for (int i = 0; i < examples.size(); i++) {
            Map<Boolean, String> parts = examples.get(i)
                    .text()
                    .lines()
                    .collect(Collectors.partitioningBy(line -> line.startsWith("import "), Collectors.joining("\n")));
            String source = source(parts.get(true) + clientImports, i, parts.getOrDefault(false, ""));
            Path file = folder.resolve("Example" + i + ".java");
            arguments.add(Files.writeString(file, source.replace(ADDRESS, "127.0.0.1:" + port))
                    .toString());
        }
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        int status = ToolProvider.getSystemJavaCompiler().run(null, printed, printed, arguments.toArray(String[]::new));
        assertThat(status).as(printed.toString(StandardCharsets.UTF_8)).isZero();
    }

    private static String clientImports() throws IOException {
        Path sources = CheckoutProcessRunner.CHECKOUT.resolve("client-java/src/main/java");
        try (Stream<Path> files = Files.walk(sources)) {
            return files.filter(file -> file.endsWith("package-info.java"))
                    .map(file -> sources.relativize(file.getParent()).toString().replace('/', '.'))
                    .map(name -> "\nimport " + name + ".*;")
                    .collect(Collectors.joining());
        }
    }

    private static String source(String imports, int number, String statements) {
        return """
            %s
            import java.time.*;
            import java.util.*;
            import java.util.concurrent.*;

            public class Example%d {
                SynapClient client = SynapClient.connect("%s");

                public void run() throws Exception {
                    try {
                        statements();
                    } finally {
                        client.close();
                    }
                }

                void statements() throws Exception {
                    %s
                }
            }
            """.formatted(imports, number, ADDRESS, statements);
    }
}
