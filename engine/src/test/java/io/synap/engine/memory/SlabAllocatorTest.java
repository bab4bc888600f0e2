package io.synap.engine.memory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.synap.engine.RandomTestSeed;
import io.synap.protocol.memory.RawMemory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class SlabAllocatorTest {
    private record Block(long address, int bytes, byte content) {}

    private final PagePool pool = new PagePool();
    private final SlabAllocator slab = new SlabAllocator(pool);

    @AfterEach
    void close() {
        pool.close();
        assertThat(pool.reservedBytes()).isZero();
    }

    @Test
    void allocationsOf65To7000BytesAreRoundedUpByLessThan25Percent() {
        assertThat(SizeClasses.blockBytes(96)).isEqualTo(96);
        assertThat(SizeClasses.blockBytes(97)).isEqualTo(112);
        for (int bytes = 1; bytes <= SizeClasses.BLOCK_BYTES_MAX; bytes++) {
            int block = SizeClasses.blockBytes(bytes);
            assertThat(block).isGreaterThanOrEqualTo(bytes);
            if (bytes > 64 && bytes < 7_000) {
                assertThat((double) (block - bytes) / bytes).isLessThan(0.25);
            }
        }
    }

    @Test
    void randomAllocationsNeverOverlapAndFreeingThemAllReleasesEveryPage() {
        SplittableRandom random = RandomTestSeed.random();
        List<Block> blocks = new ArrayList<>();
        for (int i = 0; i < 60_000; i++) {
            if (random.nextInt(100) < (i < 30_000 ? 60 : 40) || blocks.isEmpty()) {
                int bytes = 1 + (random.nextInt(1 << 17) >> random.nextInt(17));
                bytes = Math.min(bytes, SizeClasses.BLOCK_BYTES_MAX);
                long address = slab.allocate(bytes);
                assertThat(address % 16).isZero();
                RawMemory.fill(address, bytes, (byte) i);
                blocks.add(new Block(address, bytes, (byte) i));
            } else {
                int at = random.nextInt(blocks.size());
                Block block = blocks.get(at);
                blocks.set(at, blocks.getLast());
                blocks.removeLast();
                check(block);
                slab.free(block.address());
            }
        }
        for (Block block : blocks) {
            check(block);
            slab.free(block.address());
        }
        assertThat(slab.pageBytes()).isZero();
    }

    @Test
    void freeingAllPagesReturnsMostMemoryToTheOperatingSystem() {
        for (int i = 0; i < 100_000; i++) {
            slab.allocate(1024);
        }
        long full = pool.reservedBytes();
        assertThat(full).isGreaterThan(100_000 * 1024L);
        SlabAllocator taken = slab.detachAll();
        assertThat(slab.pageBytes()).isZero();
        assertThat(taken.freePages(10)).isEqualTo(10);
        assertThat(taken.freePages(Integer.MAX_VALUE)).isGreaterThan(100_000 / 64);
        assertThat(taken.pageBytes()).isZero();
        assertThat(pool.reservedBytes()).isLessThan(20 << 20);
    }

    @Test
    void trimReturnsFreePagesOfPartlyUsedMemoryChunksToTheOperatingSystem() {
        List<Long> pages = new ArrayList<>();
        for (int i = 0; i < 2_048; i++) {
            pages.add(pool.allocate(1));
        }
        long full = pool.reservedBytes();
        for (int i = 0; i < pages.size(); i++) {
            if (i % 8 != 0) {
                pool.free(pages.get(i), 1);
            }
        }
        assertThat(pool.reservedBytes()).isEqualTo(full);
        int slices = 1;
        while (pool.trim()) {
            slices++;
        }
        assertThat(slices).isGreaterThan(1_000 / 16);
        assertThat(pool.reservedBytes()).isLessThan(full / 3);
        for (int i = 0; i < 1_792; i++) {
            RawMemory.fill(pool.allocate(1), PagePool.PAGE_BYTES, (byte) 1);
        }
        assertThat(pool.reservedBytes()).isEqualTo(full);
    }

    @Test
    void theKernelMayNotCollapseAMemoryChunkIntoHugePagesWhileItHasDiscardedPages() throws IOException {
        assumeTrue(Files.exists(Path.of("/sys/kernel/mm/transparent_hugepage")), "needs transparent huge pages");
        long base = MmapSyscalls.map(PagePoolChunk.BYTES, PagePoolChunk.BYTES);
        try {
            PagePoolChunk chunk = new PagePoolChunk(base, /* prefersHugePages= */ true);
            assertThat(mappingFlags(base)).contains("hg");
            assertThat(chunk.discardFree(2)).isEqualTo(2);
            chunk.allocate(1);
            assertThat(mappingFlags(base)).contains("nh");
            chunk.allocate(1);
            assertThat(mappingFlags(base)).contains("hg");
        } finally {
            MmapSyscalls.unmap(base, PagePoolChunk.BYTES);
        }
    }

    /** Source: proc_pid_smaps(5). */
    private static List<String> mappingFlags(long address) throws IOException {
        boolean isInside = false;
        for (String line : Files.readAllLines(Path.of("/proc/self/smaps"))) {
            List<String> words = List.of(line.split("[- ]", -1));
            if (words.getFirst().matches("\\p{XDigit}+")) {
                isInside = Long.parseUnsignedLong(words.get(0), 16) <= address
                        && address < Long.parseUnsignedLong(words.get(1), 16);
            } else if (isInside && line.startsWith("VmFlags:")) {
                return words;
            }
        }
        throw new AssertionError("the address is not mapped");
    }

    private static void check(Block block) {
        for (int i = 0; i < block.bytes(); i++) {
            if (RawMemory.getByte(block.address() + i) != block.content()) {
                throw new AssertionError("another block was written over " + block);
            }
        }
    }
}
