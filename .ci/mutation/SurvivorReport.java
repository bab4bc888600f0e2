import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.stream.Stream;
import org.pitest.mutationtest.ClassMutationResults;
import org.pitest.mutationtest.DetectionStatus;
import org.pitest.mutationtest.ListenerArguments;
import org.pitest.mutationtest.MutationResult;
import org.pitest.mutationtest.MutationResultListener;
import org.pitest.mutationtest.MutationResultListenerFactory;
import org.pitest.mutationtest.engine.MutationDetails;

/** Collects PIT's results, and prints the mutants that no test has killed. Thread-safe. */
final class SurvivorReport implements MutationResultListenerFactory, MutationResultListener {
    private static final Comparator<MutationDetails> SOURCE_ORDER = Comparator.comparing(MutationDetails::getFilename)
            .thenComparingInt(MutationDetails::getLineNumber)
            .thenComparing(MutationDetails::getMethod)
            .thenComparingInt(MutationDetails::getFirstIndex);

    private final PrintStream out;
    private final List<LineRange> ranges;
    private final List<MutationResult> results = new ArrayList<>();
    private final Map<MutationDetails, Integer> coveringTestCounts = new HashMap<>();
    private List<MutationDetails> mutants = List.of();

    SurvivorReport(PrintStream out, List<LineRange> ranges) {
        this.out = out;
        this.ranges = ranges;
    }

    synchronized void expect(List<MutationDetails> all) {
        mutants = all.stream().sorted(SOURCE_ORDER).toList();
    }

    synchronized void setCoveringTestCount(MutationDetails mutant, int count) {
        coveringTestCounts.put(mutant, count);
    }

    @Override
    public synchronized void handleMutationResult(ClassMutationResults batch) {
        results.addAll(batch.getMutations());
    }

    /** Prints the survivors and the totals. Returns the exit code, which is 1 if the time was too short for any result. */
    synchronized int print(boolean isTimeOver) {
        if (results.isEmpty() && isTimeOver) {
            out.println("The time limit has passed without a result. Select fewer tests, or raise --minutes.");
            return 1;
        }
        results.stream()
                .filter(result -> !result.getStatus().isDetected())
                .sorted(Comparator.comparing(MutationResult::getDetails, SOURCE_ORDER))
                .forEach(this::printSurvivor);
        out.printf(
                "%d of %d mutants tested: %d killed, %d timed out or crashed, %d survived, %d not covered%n",
                results.size(),
                mutants.size(),
                count(DetectionStatus.KILLED),
                results.stream()
                                .filter(result -> result.getStatus().isDetected())
                                .count()
                        - count(DetectionStatus.KILLED),
                count(DetectionStatus.SURVIVED),
                count(DetectionStatus.NO_COVERAGE));
        return 0;
    }

    private long count(DetectionStatus status) {
        return results.stream().filter(result -> result.getStatus() == status).count();
    }

    private void printSurvivor(MutationResult result) {
        MutationDetails mutant = result.getDetails();
        // The conditions of one line have the same description.
        List<MutationDetails> alike = mutants.stream()
                .filter(other -> other.getLineNumber() == mutant.getLineNumber()
                        && other.getClassName().equals(mutant.getClassName())
                        && other.getDescription().equals(mutant.getDescription()))
                .toList();
        out.printf(
                "%s:%d: %s%s; %s%n    %s%n",
                mutant.getFilename(),
                mutant.getLineNumber(),
                mutant.getDescription().replaceAll("([a-z0-9]+/)+", ""),
                alike.size() > 1 ? " (%d of %d)".formatted(alike.indexOf(mutant) + 1, alike.size()) : "",
                result.getStatus() == DetectionStatus.NO_COVERAGE
                        ? "not covered"
                        : "survived %d of %d tests"
                                .formatted(mutant.getTestsInOrder().size(), coveringTestCounts.get(mutant)),
                sourceLine(mutant));
    }

    private String sourceLine(MutationDetails mutant) {
        LineRange range = ranges.stream()
                .filter(each -> each.contains(mutant))
                .findFirst()
                .orElseThrow();
        try (Stream<String> lines = Files.lines(Path.of(range.source()))) {
            return lines.skip(mutant.getLineNumber() - 1L)
                    .findFirst()
                    .orElse("")
                    .strip();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void runStart() {}

    @Override
    public void runEnd() {}

    @Override
    public MutationResultListener getListener(Properties properties, ListenerArguments arguments) {
        return this;
    }

    @Override
    public String name() {
        return "survivors";
    }

    @Override
    public String description() {
        return "prints the survivors";
    }
}
