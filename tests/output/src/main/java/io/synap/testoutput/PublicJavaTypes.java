package io.synap.testoutput;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;

/** Lists the public types and members of compiled classes, to compare them with those of released versions. Stateless. */
public final class PublicJavaTypes {
    private static final Path CLASSES = Path.of("target/classes");
    private static final Path RELEASED = Path.of("src/test/resources/released");

    private PublicJavaTypes() {}

    /** Returns one line for each public type among the classes, and one for each of its public members. */
    public static SortedSet<String> of(String classPath, List<String> classes) {
        List<String> arguments = new ArrayList<>(List.of("-public", "-cp", classPath));
        arguments.addAll(classes);
        StringWriter shown = new StringWriter();
        PrintWriter out = new PrintWriter(shown);
        if (ToolProvider.findFirst("javap").orElseThrow().run(out, out, arguments.toArray(String[]::new)) != 0) {
            throw new IllegalStateException("javap has failed: " + shown);
        }
        SortedSet<String> facts = new TreeSet<>();
        String owner = "";
        for (String line : shown.toString().lines().map(String::strip).toList()) {
            if (line.endsWith("{")) {
                owner = line.startsWith("public")
                        ? line.replaceFirst(".*?(?:class|interface|enum|record) ([\\w.$]+).*", "java $1")
                        : "";
                if (!owner.isEmpty()) {
                    facts.add(owner);
                }
            } else if (line.endsWith(";") && !owner.isEmpty()) {
                facts.add(owner + " :: "
                        + line.replaceAll("\\b(public|final|abstract|default|synchronized|native) |;", ""));
            }
        }
        return facts;
    }

    /**
     * Returns what released versions offered in a package of the module under test, and this build does not. With
     * {@code -Dsynap.release=NAME}, it first records this build as a released version.
     */
    public static List<String> removedSinceReleases(String packageName) throws IOException {
        SortedSet<String> offered;
        try (Stream<Path> files = Files.list(CLASSES.resolve(packageName.replace('.', '/')))) {
            offered = of(
                    CLASSES.toString(),
                    files.map(Path::toString)
                            .filter(name -> name.endsWith(".class") && !name.endsWith("-info.class"))
                            .toList());
        }
        String release = System.getProperty("synap.release");
        if (release != null) {
            Files.createDirectories(RELEASED);
            Files.write(RELEASED.resolve(release + ".txt"), offered, StandardOpenOption.CREATE_NEW);
        }
        List<String> removed = new ArrayList<>();
        try (Stream<Path> records = Files.list(RELEASED)) {
            for (Path record : records.sorted().toList()) {
                Files.readAllLines(record).stream()
                        .filter(fact -> !offered.contains(fact))
                        .forEach(fact -> removed.add(record.getFileName() + ": " + fact));
            }
        }
        return removed;
    }
}
