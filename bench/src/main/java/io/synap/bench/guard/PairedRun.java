package io.synap.bench.guard;

import io.synap.bench.system.ThreadCpuSampler;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.ToDoubleFunction;

/**
 * Compares the cost per operation of two running servers, A and B. A slice is a short, fixed amount of work on one
 * server. A block runs four slices in the order ABBA or BAAB, so that changing background load affects both servers
 * equally, and yields one sample. A window is a series of blocks, and its result is the median of their samples.
 * Confined to one thread.
 */
final class PairedRun {
    /** The warm-up ends after this many consecutive steps with little JIT compilation. */
    private static final int SETTLED_STEPS_MIN = 2;

    /** The maximum number of windows. */
    private static final int WINDOWS_MAX = 3;

    private static final Duration WARM_UP_STEP = Duration.ofMillis(500);

    /** The wall-clock timeout of the warm-up, as a multiple of its CPU budget. */
    private static final int WARM_UP_TIMEOUT_FACTOR = 3;

    /** A server is warm when JIT compilation takes less than this fraction of the workload's CPU time. */
    private static final double JIT_CPU_FRACTION_MAX = 0.15;

    /** Reads the CPU time of a server. */
    @FunctionalInterface
    interface Meter {
        ThreadCpuSampler.Reading read() throws IOException, InterruptedException;
    }

    /** The load and the CPU meter of one server. */
    record Side(FixedWorkLoadGenerator.Slice slice, Meter cpu) {}

    /** The cost ratios of the second server to the first, and each server's CPU microseconds per operation. */
    record Result(CostRatioEstimate cpu, CostRatioEstimate time, double firstMicros, double secondMicros) {}

    /** Workload CPU time, JIT CPU time and wall-clock time, in nanoseconds per operation. */
    private record Cost(double cpu, double compiling, double time) {}

    private record Block(Cost first, Cost second) {}

    private final Side first;
    private final Side second;
    private final LongSupplier clock;

    /** @param clock in nanoseconds */
    PairedRun(Side first, Side second, LongSupplier clock) {
        this.first = first;
        this.second = second;
        this.clock = clock;
    }

    /**
     * Warms up and measures. A window that does not rule out a slowdown is repeated, up to {@link #WINDOWS_MAX} windows
     * in total, because JIT compilation may lag on one server.
     */
    Result compare(MeasurementDurations measurementDurations) throws IOException, InterruptedException {
        warmUp(measurementDurations.warmUpMax());
        Result result = measureWindow(measurementDurations);
        for (int i = 1;
                i < WINDOWS_MAX
                        && (result.cpu().isInconclusive() || result.time().isSuspect());
                i++) {
            result = measureWindow(measurementDurations);
        }
        return result;
    }

    /**
     * Runs the load until JIT compilation settles. The budget is in server CPU time, because compilation takes longer
     * on a busy machine.
     */
    private void warmUp(Duration cpuMax) throws IOException, InterruptedException {
        long deadline = clock.getAsLong() + cpuMax.toNanos() * WARM_UP_TIMEOUT_FACTOR;
        long cpuEnd = totalCpuNanos() + cpuMax.toNanos();
        for (int settledSteps = 0;
                settledSteps < SETTLED_STEPS_MIN && totalCpuNanos() < cpuEnd && clock.getAsLong() - deadline < 0; ) {
            List<Block> blocks = runBlocks(WARM_UP_STEP, 2);
            settledSteps =
                    isJitSettled(blocks, Block::first) && isJitSettled(blocks, Block::second) ? settledSteps + 1 : 0;
        }
    }

    private long totalCpuNanos() throws IOException, InterruptedException {
        ThreadCpuSampler.Reading a = first.cpu().read();
        ThreadCpuSampler.Reading b = second.cpu().read();
        return a.work() + a.compiling() + b.work() + b.compiling();
    }

    private static boolean isJitSettled(List<Block> blocks, Function<Block, Cost> side) {
        List<Cost> costs = blocks.stream().map(side).toList();
        return costs.stream().mapToDouble(Cost::compiling).sum()
                < JIT_CPU_FRACTION_MAX * costs.stream().mapToDouble(Cost::cpu).sum();
    }

    Result measureWindow(MeasurementDurations measurementDurations) throws IOException, InterruptedException {
        List<Block> blocks = runBlocks(measurementDurations.window(), measurementDurations.blocksMin());
        return new Result(
                estimate(blocks, block -> block.second().cpu() / block.first().cpu()),
                estimate(blocks, block -> block.second().time() / block.first().time()),
                estimate(blocks, block -> block.first().cpu() / 1e3).factor(),
                estimate(blocks, block -> block.second().cpu() / 1e3).factor());
    }

    /** Computes one value per block, and returns their median ({@code factor()}) with its confidence interval. */
    private static CostRatioEstimate estimate(List<Block> blocks, ToDoubleFunction<Block> value) {
        return CostRatioEstimate.of(blocks.stream().mapToDouble(value).toArray());
    }

    private List<Block> runBlocks(Duration time, int blocksMin) throws IOException, InterruptedException {
        List<Block> blocks = new ArrayList<>();
        long start = clock.getAsLong();
        while (blocks.size() < blocksMin || clock.getAsLong() - start < time.toNanos()) {
            CostAccumulator a = new CostAccumulator(first);
            CostAccumulator b = new CostAccumulator(second);
            for (CostAccumulator accumulator : blocks.size() % 2 == 0 ? List.of(a, b, b, a) : List.of(b, a, a, b)) {
                accumulator.slice();
            }
            blocks.add(new Block(a.cost(), b.cost()));
        }
        return blocks;
    }

    /**
     * Accumulates one server's cost over a block. The CPU time includes background work done during the other server's
     * slices.
     */
    private final class CostAccumulator {
        private final Side side;
        private final ThreadCpuSampler.Reading before;
        private long operations;
        private long nanos;

        CostAccumulator(Side side) throws IOException, InterruptedException {
            this.side = side;
            this.before = side.cpu().read();
        }

        void slice() throws IOException, InterruptedException {
            long start = clock.getAsLong();
            operations += side.slice().run();
            nanos += clock.getAsLong() - start;
        }

        Cost cost() throws IOException, InterruptedException {
            ThreadCpuSampler.Reading after = side.cpu().read();
            double count = (double) operations;
            return new Cost(
                    Math.max(1, after.work() - before.work()) / count,
                    (after.compiling() - before.compiling()) / count,
                    nanos / count);
        }
    }
}
