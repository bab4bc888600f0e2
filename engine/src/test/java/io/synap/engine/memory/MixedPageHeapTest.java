package io.synap.engine.memory;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.RandomTestSeed;
import io.synap.protocol.memory.RawMemory;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests slabs that share the pages of one heap. */
final class MixedPageHeapTest {
    private final PagePool pool = new PagePool();
    private final MixedPageHeap heap = new MixedPageHeap(pool);
    private final SplittableRandom random = RandomTestSeed.random();

    /** Fills each of its blocks with one byte, and checks that byte when it frees the block. */
    private final class Owner implements SlabAllocator.BlockOwner {
        private record Block(int index, int bytes, byte content) {}

        private final List<Long> addresses = new ArrayList<>();
        private final Map<Long, Block> blocks = new HashMap<>();
        private final SlabAllocator slab;

        Owner(SlabAllocator slab) {
            this.slab = slab;
        }

        void add(int bytes) {
            addresses.add(0L);
            place(new Block(addresses.size() - 1, bytes, (byte) random.nextInt()));
        }

        private void place(Block block) {
            long address = slab.allocateExact(block.bytes());
            assertThat(address % 16).isZero();
            RawMemory.fill(address, block.bytes(), block.content());
            addresses.set(block.index(), address);
            blocks.put(address, block);
        }

        void removeRandom() {
            if (addresses.isEmpty()) {
                return;
            }
            int index = random.nextInt(addresses.size());
            long address = addresses.get(index);
            Block last = Objects.requireNonNull(blocks.get(addresses.getLast()));
            blocks.put(addresses.getLast(), new Block(index, last.bytes(), last.content()));
            addresses.set(index, addresses.getLast());
            addresses.removeLast();
            free(address);
        }

        private void free(long address) {
            check(address, Objects.requireNonNull(blocks.remove(address)));
            slab.free(address);
        }

        @Override
        public void move(long address) {
            if (blocks.containsKey(address)) {
                place(blocks.get(address));
                free(address);
            }
        }

        Owner detach() {
            Owner detached = new Owner(slab.detachAll());
            detached.blocks.putAll(blocks);
            blocks.clear();
            addresses.clear();
            return detached;
        }

        void checkAndFreeAll() {
            blocks.forEach(Owner::check);
            while (slab.freePages(1) > 0) {
                var _ = heap.defragment();
            }
            assertThat(slab.pageBytes()).isZero();
        }

        private static void check(long address, Block block) {
            for (int i = 0; i < block.bytes(); i += 7) {
                if (RawMemory.getByte(address + block.bytes() - 1 - i) != block.content()) {
                    throw new AssertionError("something was written over " + block);
                }
            }
        }
    }

    @AfterEach
    void close() {
        pool.close();
    }

    @Test
    void blocksKeepTheirContentWhileOtherSlabsAllocateMoveDetachAndFree() {
        List<Owner> owners = Stream.generate(() -> new Owner(new SlabAllocator(heap)))
                .limit(4)
                .toList();
        List<Owner> detached = new ArrayList<>();
        for (int i = 0; i < 120_000; i++) {
            int index = random.nextInt(owners.size());
            Owner owner = owners.get(index);
            if (random.nextInt(100) < (i / 15_000 % 2 == 0 ? 75 : 25)) {
                // One size is frequent enough to get pages of its own.
                owner.add(random.nextBoolean() ? 1_500 : 1 + (random.nextInt(70_000) >> random.nextInt(16)));
            } else {
                owner.removeRandom();
            }
            // The blocks of the first owner never move.
            if (index > 0 && i % 8 == 0) {
                var _ = owner.slab.defragment(owner);
                var _ = heap.defragment();
            }
            if (random.nextInt(8_000) == 0) {
                detached.add(owner.detach());
            }
            if (random.nextInt(8_000) == 0 && !detached.isEmpty()) {
                detached.removeFirst().checkAndFreeAll();
            }
        }
        owners.forEach(owner -> detached.add(owner.detach()));
        detached.forEach(Owner::checkAndFreeAll);
        assertThat(heap.unusedBytes()).isZero();
    }

    @Test
    void blocksThatAreDetachedDuringAnEvacuationStayInPlaceAndTheirPageIsUsedAgain() {
        Owner owner = new Owner(new SlabAllocator(heap));
        for (int i = 0; i < 4_000; i++) {
            owner.add(100);
        }
        for (int i = 0; i < 3_000; i++) {
            owner.removeRandom();
        }
        var _ = owner.slab.defragment(owner);
        assertThat(heap.defragment()).isTrue();
        Owner detached = owner.detach();
        while (heap.defragment()) {
            // Each step gives up one page.
        }
        while (heap.unusedBytes() > PagePool.PAGE_BYTES / 8) {
            long unused = heap.unusedBytes();
            owner.add(100);
            assertThat(heap.unusedBytes()).isLessThan(unused);
        }
        detached.checkAndFreeAll();
        owner.detach().checkAndFreeAll();
    }

    @Test
    void emptySlabLeavesTheHeapEvenIfNoPageMayBeFreed() {
        SlabAllocator emptied = new SlabAllocator(heap);
        long block = emptied.allocate(100);
        int tenantAndClass = RawMemory.getInt(block - Integer.BYTES);
        emptied.free(block);

        assertThat(emptied.freePages(0)).isZero();

        long next = new SlabAllocator(heap).allocate(100);
        assertThat(RawMemory.getInt(next - Integer.BYTES)).isEqualTo(tenantAndClass);
    }

    @Test
    void onlyABlockThatWasNotAllocatedExactlyHasSpaceForItsWholeSizeClass() {
        SlabAllocator slab = new SlabAllocator(heap);
        int classBytes = SizeClasses.blockBytes(10_000);
        long exact = slab.allocateExact(10_000);
        assertThat(SlabAllocator.fits(exact, 10_000)).isTrue();
        assertThat(SlabAllocator.fits(exact, 10_016)).isFalse();
        assertThat(SlabAllocator.fits(exact, 100)).isFalse();
        assertThat(SlabAllocator.fits(slab.allocate(10_000), classBytes)).isTrue();
    }
}
