import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;

/**
 * Compiles the sources of built modules again, with the compiler's warnings, Error Prone and NullAway. The analysers are on the class path
 * of this JVM, so all modules share their JIT-compiled code. Maven would load them once for each source set.
 */
final class Analysis {
    private static final Path CLASS_PATH = Path.of("target", "class-path.txt");
    private static final int CLASS_PATH_DEPTH_MAX = 4;
    private static final Pattern RELEASE = Pattern.compile("<maven.compiler.release>(\\d+)<");
    private static final List<String> OPTIONS = List.of(
            // Without path: the manifest of cron-utils names a jar that it does not bring.
            "-Xlint:all,-processing,-classfile,-serial,-restricted,-path",
            "-Werror",
            "-XDcompilePolicy=simple",
            "--should-stop=ifError=FLOW",
            "-XDaddTypeAnnotationsToSymbol=true",
            "-parameters",
            "--processor-path=" + System.getProperty("java.class.path"),
            String.join(
                    " ",
                    "-Xplugin:ErrorProne",
                    "-Xep:NullAway:ERROR",
                    "-XepOpt:NullAway:AnnotatedPackages=io.synap",
                    "-XepOpt:NullAway:JSpecifyMode=true",
                    "-Xep:MissingSummary:OFF",
                    "-Xep:StringConcatToTextBlock:OFF"));

    private Analysis() {}

    /** Arguments: the files and folders to analyse, separated by blanks; then the root of the checkout. */
    public static void main(String[] arguments) throws IOException {
        Path root = Path.of(arguments[1]).toRealPath();
        List<Path> selected = Stream.of(arguments[0].split(" "))
                .map(each -> root.resolve(each).normalize())
                .toList();
        List<String> analysed = new ArrayList<>();
        boolean passed = true;
        for (Path module : modules(root)) {
            for (String sourceSet : List.of("main", "test")) {
                List<String> sources = sources(module.resolve("src", sourceSet, "java"), selected);
                analysed.addAll(sources);
                passed &= sources.isEmpty() || compile(module, sourceSet, sources);
            }
        }
        for (Path each : selected) {
            if (analysed.stream().noneMatch(source -> Path.of(source).startsWith(each))) {
                System.out.println(each + " has no Java source of a built module");
                passed = false;
            }
        }
        System.out.println(analysed.size() + " Java sources analysed");
        System.exit(passed ? 0 : 1);
    }

    private static List<Path> modules(Path root) throws IOException {
        try (Stream<Path> files = Files.find(root, CLASS_PATH_DEPTH_MAX, (file, _) -> file.endsWith(CLASS_PATH))) {
            return files.map(file -> file.getParent().getParent()).sorted().toList();
        }
    }

    private static List<String> sources(Path folder, List<Path> selected) throws IOException {
        if (!Files.isDirectory(folder)) {
            return List.of();
        }
        try (Stream<Path> files = Files.walk(folder)) {
            return files.filter(file -> selected.stream().anyMatch(file::startsWith))
                    .map(Path::toString)
                    .filter(name -> name.endsWith(".java"))
                    .sorted()
                    .toList();
        }
    }

    private static boolean compile(Path module, String sourceSet, List<String> sources) throws IOException {
        String classPath = String.join(
                File.pathSeparator,
                module.resolve("target/classes").toString(),
                module.resolve("target/test-classes").toString(),
                Files.readString(module.resolve(CLASS_PATH)));
        List<String> arguments = new ArrayList<>(OPTIONS);
        arguments.addAll(List.of(
                "-cp", classPath, "-d", module.resolve("target/analysis").toString()));
        // Error Prone suggests only what the module's Java version has.
        Matcher release = RELEASE.matcher(Files.readString(module.resolve("pom.xml")));
        if (sourceSet.equals("main") && release.find()) {
            arguments.add("--release=" + release.group(1));
        }
        arguments.addAll(sources);
        ToolProvider javac = ToolProvider.findFirst("javac").orElseThrow();
        return javac.run(System.out, System.out, arguments.toArray(String[]::new)) == 0;
    }
}
