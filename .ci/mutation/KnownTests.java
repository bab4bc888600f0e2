import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import org.junit.platform.engine.UniqueId;
import org.junit.platform.engine.support.descriptor.EngineDescriptor;
import org.junit.platform.launcher.TestIdentifier;
import org.pitest.classinfo.ClassByteArraySource;
import org.pitest.coverage.TestInfo;
import org.pitest.help.PitHelpError;
import org.pitest.junit5.JUnit5TestUnit;
import org.pitest.mutationtest.engine.MutationDetails;
import org.pitest.testapi.Configuration;
import org.pitest.testapi.TestGroupConfig;
import org.pitest.testapi.TestPluginFactory;
import org.pitest.testapi.TestSuiteFinder;
import org.pitest.testapi.TestUnit;
import org.pitest.testapi.TestUnitFinder;

/**
 * Tells the JVMs that run mutants which tests the coverage run has found. PIT's JUnit plugin finds tests by running them, and would do that
 * again for each batch and after each hang. Stateless.
 */
public final class KnownTests implements TestPluginFactory, Configuration {
    /** Each line is a class name, a dot and JUnit's unique id. The sandbox starts without this file. */
    private static final Path FILE = Path.of("/tmp/known-tests");

    static void save(Collection<MutationDetails> mutants) {
        try {
            Files.write(
                    FILE,
                    mutants.stream()
                            .flatMap(mutant -> mutant.getTestsInOrder().stream())
                            .map(TestInfo::getName)
                            .distinct()
                            .toList());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** If this finds no test, PIT asks the JUnit plugin. */
    private static List<TestUnit> testsOf(Class<?> testClass) {
        String prefix = testClass.getName() + ".";
        try {
            return (Files.exists(FILE) ? Files.readAllLines(FILE) : List.<String>of())
                    .stream()
                            .filter(name -> name.startsWith(prefix))
                            .map(name -> new EngineDescriptor(UniqueId.parse(name.substring(prefix.length())), name))
                            .<TestUnit>map(test -> new JUnit5TestUnit(testClass, TestIdentifier.from(test)))
                            .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public TestUnitFinder testUnitFinder() {
        return (testClass, _) -> testsOf(testClass);
    }

    @Override
    public int priority() {
        return DEFAULT_PRIORITY - 1;
    }

    @Override
    public TestSuiteFinder testSuiteFinder() {
        return _ -> List.of();
    }

    @Override
    public Optional<PitHelpError> verifyEnvironment() {
        return Optional.empty();
    }

    @Override
    public Configuration createTestFrameworkConfiguration(
            TestGroupConfig groups,
            ClassByteArraySource source,
            Collection<String> runners,
            Collection<String> methods) {
        return this;
    }

    @Override
    public String name() {
        return "known-tests";
    }

    @Override
    public String description() {
        return "lists the tests of the coverage run";
    }
}
