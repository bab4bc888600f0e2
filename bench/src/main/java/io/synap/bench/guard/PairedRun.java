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
 * Compares two running servers. They get short slices of the same work in blocks of the order ABBA, so a load on the
 * machine that grows or falls hits both alike. Confined to one thread.
 */
final class PairedRun {
    /** The maximum number of windows. */
    private static final int WINDOWS = 3;

    private static final Duration WARM_UP_STEP = Duration.ofMillis(500);

    /** The warm-up's timeout, as a multiple of its CPU time. */
    private static final int WARM_UP_STRETCH = 3;

    /** The compilers are done when they need less than this part of the CPU time of the work. */
    private static final double COMPILING_MAX = 0.15;

    /** Reads the CPU time of a server. */
    @FunctionalInterface
    interface Meter {
        ThreadCpuSampler.Reading read() throws IOException, InterruptedException;
    }

    /** A server under its load. */
    record Side(FixedWorkLoadGenerator.Slice slice, Meter cpu) {}

    /** The cost of an operation on the second server as a factor, and the microseconds of CPU on each. */
    record Result(CostRatioEstimate cpu, CostRatioEstimate time, double firstMicros, double secondMicros) {}

    /** Nanoseconds for one operation. */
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
     * Warms up and measures. A window that does not rule out a slowdown counts as warm-up, except for the last one,
     * because the compiler of one server may be behind.
     */
    Result compare(MeasurementDurations measurementDurations) throws IOException, InterruptedException {
        warmUp(measurementDurations.warmUpMax());
        Result result = window(measurementDurations);
        for (int i = 1; i < WINDOWS && (result.cpu().isOpen() || result.time().isSuspect()); i++) {
            result = window(measurementDurations);
        }
        return result;
    }

    /** A busy machine gives the compilers less CPU time in a second, so the limit is on what the servers have got. */
    private void warmUp(Duration cpuMax) throws IOException, InterruptedException {
        long deadline = clock.getAsLong() + cpuMax.toNanos() * WARM_UP_STRETCH;
        long cpuEnd = cpuOfBoth() + cpuMax.toNanos();
        for (int calm = 0; calm < 2 && cpuOfBoth() < cpuEnd && clock.getAsLong() - deadline < 0; ) {
            List<Block> blocks = blocks(WARM_UP_STEP, 2);
            calm = isCompiled(blocks, Block::first) && isCompiled(blocks, Block::second) ? calm + 1 : 0;
        }
    }

    private long cpuOfBoth() throws IOException, InterruptedException {
        ThreadCpuSampler.Reading a = first.cpu().read();
        ThreadCpuSampler.Reading b = second.cpu().read();
        return a.work() + a.compiling() + b.work() + b.compiling();
    }

    private static boolean isCompiled(List<Block> blocks, Function<Block, Cost> side) {
        List<Cost> costs = blocks.stream().map(side).toList();
        return costs.stream().mapToDouble(Cost::compiling).sum()
                < COMPILING_MAX * costs.stream().mapToDouble(Cost::cpu).sum();
    }

    Result window(MeasurementDurations measurementDurations) throws IOException, InterruptedException {
        List<Block> blocks = blocks(measurementDurations.window(), measurementDurations.blocksMin());
        return new Result(
                estimate(blocks, block -> block.second().cpu() / block.first().cpu()),
                estimate(blocks, block -> block.second().time() / block.first().time()),
                estimate(blocks, block -> block.first().cpu() / 1e3).factor(),
                estimate(blocks, block -> block.second().cpu() / 1e3).factor());
    }

    private static CostRatioEstimate estimate(List<Block> blocks, ToDoubleFunction<Block> value) {
        return CostRatioEstimate.of(blocks.stream().mapToDouble(value).toArray());
    }

    private List<Block> blocks(Duration time, int atLeast) throws IOException, InterruptedException {
        List<Block> blocks = new ArrayList<>();
        long start = clock.getAsLong();
        while (blocks.size() < atLeast || clock.getAsLong() - start < time.toNanos()) {
            CostAccumulator a = new CostAccumulator(first);
            CostAccumulator b = new CostAccumulator(second);
            for (CostAccumulator turn : blocks.size() % 2 == 0 ? List.of(a, b, b, a) : List.of(b, a, a, b)) {
                turn.slice();
            }
            blocks.add(new Block(a.cost(), b.cost()));
        }
        return blocks;
    }

    /** One side in one block. Its CPU time includes what it does in the background during the other's slices. */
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
