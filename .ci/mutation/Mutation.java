import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.pitest.classpath.CodeSource;
import org.pitest.coverage.CoverageDatabase;
import org.pitest.coverage.TestInfo;
import org.pitest.mutationtest.MutationResultListenerFactory;
import org.pitest.mutationtest.build.DefaultTestPrioritiser;
import org.pitest.mutationtest.build.MutationGrouper;
import org.pitest.mutationtest.build.MutationGrouperFactory;
import org.pitest.mutationtest.build.TestPrioritiser;
import org.pitest.mutationtest.build.TestPrioritiserFactory;
import org.pitest.mutationtest.config.PluginServices;
import org.pitest.mutationtest.config.ReportOptions;
import org.pitest.mutationtest.config.Services;
import org.pitest.mutationtest.config.ServicesFromClassLoader;
import org.pitest.mutationtest.config.SettingsFactory;
import org.pitest.mutationtest.engine.MutationDetails;
import org.pitest.mutationtest.tooling.EntryPoint;
import org.pitest.testapi.TestGroupConfig;
import org.pitest.util.Glob;
import org.pitest.util.Verbosity;

/**
 * Runs PIT for {@code ./synap mutate}, inside its sandbox. It tests the mutants of the selected lines in random batches, so that a run that
 * reaches its time limit has tested a sample. Confined to the main thread.
 */
final class Mutation implements MutationGrouperFactory, TestPrioritiserFactory {
    /** PIT's defaults, with REMOVE_CONDITIONALS instead of the weaker NEGATE_CONDITIONALS. */
    private static final List<String> MUTATORS = List.of(
            "REMOVE_CONDITIONALS",
            "CONDITIONALS_BOUNDARY",
            "VOID_METHOD_CALLS",
            "RETURNS",
            "MATH",
            "INCREMENTS",
            "INVERT_NEGS");

    private static final List<String> TEST_JVM_OPTIONS = List.of(
            "-Xms512m",
            "-Xmx512m",
            "-XX:MetaspaceSize=256m",
            "-XX:+UseSerialGC",
            "-XX:TieredStopAtLevel=1",
            "-XX:ErrorFile=/tmp/hs_err_%p.log",
            "--enable-native-access=ALL-UNNAMED",
            "--sun-misc-unsafe-memory-access=allow",
            "-Dkeystore.pkcs12.keyPbeIterationCount=1",
            "-Dsynap.seed=1");

    /** The mutants of a batch share a JVM, and PIT reports their results together. */
    private static final int BATCH_SIZE = 12;

    /** A survivor runs all its tests, so this limits the cost of a line that most tests execute. */
    private static final int TEST_MILLIS_PER_MUTANT_MAX = 2000;

    /** A test that takes this much longer than without a mutant counts as a hang. */
    private static final int TIMEOUT_MARGIN_MILLIS = 2500;

    /** The margin for the server's tests, because the first server of a JVM takes seconds to start. */
    private static final int SERVER_TIMEOUT_MARGIN_MILLIS = 7000;

    private final List<LineRange> ranges;
    private final SurvivorReport report;

    private Mutation(List<LineRange> ranges) {
        this.ranges = ranges;
        this.report = new SurvivorReport(System.out, ranges);
    }

    /** Arguments: the folder with the lists that {@code mutate.sh} writes; the time limit in seconds; the excluded tags. */
    public static void main(String[] arguments) throws IOException {
        Path lists = Path.of(arguments[0]);
        Mutation mutation = new Mutation(Files.readAllLines(lists.resolve("lines")).stream()
                .map(LineRange::parse)
                .toList());
        ReportOptions options = mutation.options(lists, arguments[2].split(","));
        // The standard output is for the report, and the standard error for PIT's log.
        System.setOut(System.err);
        // The test JVMs end with the sandbox.
        CompletableFuture.delayedExecutor(Long.parseLong(arguments[1]), TimeUnit.SECONDS)
                .execute(() -> System.exit(mutation.report.print(/* isTimeOver= */ true)));
        SettingsFactory settings = new SettingsFactory(options, mutation.plugins()) {
            @Override
            public MutationGrouperFactory getMutationGrouper() {
                return mutation;
            }
        };
        new EntryPoint()
                .execute(new File("."), options, settings, Map.of())
                .getError()
                .ifPresent(error -> {
                    throw new IllegalStateException("PIT has failed", error);
                });
        System.exit(mutation.report.print(/* isTimeOver= */ false));
    }

    private ReportOptions options(Path lists, String[] excludedTags) throws IOException {
        List<String> classPath = new ArrayList<>(Files.readAllLines(lists.resolve("class-path")));
        classPath.addAll(List.of(System.getProperty("java.class.path").split(File.pathSeparator)));
        List<String> tests = Files.readAllLines(lists.resolve("tests"));
        ReportOptions options = new ReportOptions();
        options.setClassPathElements(classPath);
        options.setCodePaths(classPath.stream()
                .filter(entry -> entry.endsWith("/target/classes"))
                .toList());
        options.setSourceDirs(List.of());
        options.setTargetClasses(withNestedClasses(ranges.stream().map(LineRange::source)));
        options.setTargetTests(Glob.toGlobPredicates(withNestedClasses(tests.stream())));
        options.setGroupConfig(new TestGroupConfig().withExcludedGroups(excludedTags));
        options.setMutators(MUTATORS);
        options.setLoggingClasses(List.of("org.slf4j", "java.lang.System$Logger"));
        options.addChildJVMArgs(TEST_JVM_OPTIONS);
        options.setNumberOfThreads(1);
        options.setTimeoutConstant(
                tests.stream().anyMatch(test -> test.startsWith("server/"))
                        ? SERVER_TIMEOUT_MARGIN_MILLIS
                        : TIMEOUT_MARGIN_MILLIS);
        // A test that writes to the checkout fails in the sandbox.
        options.setSkipFailingTests(true);
        options.setFailWhenNoMutations(false);
        options.setVerbosity(Verbosity.NO_SPINNER);
        options.setReportDir("/tmp/pit");
        options.addOutputFormats(List.of(report.name()));
        return options;
    }

    private static List<String> withNestedClasses(Stream<String> sources) {
        return sources.distinct()
                .map(LineRange::className)
                .flatMap(name -> Stream.of(name, name + "$*"))
                .toList();
    }

    private PluginServices plugins() {
        Services installed = new ServicesFromClassLoader(ClassLoader.getSystemClassLoader());
        Map<Class<?>, Object> own = Map.of(
                TestPrioritiserFactory.class, this,
                MutationResultListenerFactory.class, report);
        return new PluginServices(new Services() {
            @Override
            public <S> Collection<S> load(Class<S> type) {
                return own.containsKey(type) ? List.of(type.cast(own.get(type))) : installed.load(type);
            }
        });
    }

    @Override
    public MutationGrouper makeFactory(Properties properties, CodeSource code, int threads, int unitSize) {
        return (_, all) -> {
            List<MutationDetails> selected = new ArrayList<>(all);
            selected.removeIf(mutant -> ranges.stream().noneMatch(range -> range.contains(mutant)));
            report.expect(selected);
            KnownTests.save(selected);
            Random random = new Random(1);
            Collections.shuffle(selected, random);
            // PIT leaves the last mutant of a class in the JVM, so a batch must not have two classes.
            List<List<MutationDetails>> batches = new ArrayList<>();
            for (List<MutationDetails> ofClass : selected.stream()
                    .collect(Collectors.groupingBy(MutationDetails::getClassName, TreeMap::new, Collectors.toList()))
                    .values()) {
                ofClass.stream().gather(Gatherers.windowFixed(BATCH_SIZE)).forEach(batches::add);
            }
            Collections.shuffle(batches, random);
            return batches;
        };
    }

    @Override
    public TestPrioritiser makeTestPrioritiser(Properties properties, CodeSource code, CoverageDatabase coverage) {
        TestPrioritiser covering = new DefaultTestPrioritiser(coverage);
        return mutant -> {
            List<TestInfo> tests = new ArrayList<>(covering.assignTests(mutant));
            tests.sort(Comparator.comparingInt(TestInfo::getTime));
            int count = 0;
            for (long millis = 0; count < tests.size() && millis < TEST_MILLIS_PER_MUTANT_MAX; count++) {
                millis += tests.get(count).getTime();
            }
            report.setCoveringTestCount(mutant, tests.size());
            return new ArrayList<>(tests.subList(0, count));
        };
    }

    @Override
    public String description() {
        return "selects the mutants and their tests";
    }
}
