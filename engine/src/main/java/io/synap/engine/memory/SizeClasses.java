package io.synap.engine.memory;

import java.util.Arrays;

/**
 * The size classes of the slab allocator. Thread-safe, constants.
 *
 * <p>Up to 512 bytes there is a class every 16 bytes. Larger classes are fractions of a page, about an eighth apart
 * where possible. The last class is two pages, for the longest keys.
 */
public final class SizeClasses {
    /** The index of a size class must fit into a signed byte. */
    private static final int CLASSES_MAX = 127;

    /** The size of a page's header. */
    static final int HEADER_BYTES = 64;

    private static final int PAGE_CAPACITY = PagePool.PAGE_BYTES - HEADER_BYTES;
    private static final int SMALL_BYTES_MAX = 512;
    private static final int[] BYTES = sizes();

    /** The size class for each size in units of 16 bytes. */
    private static final byte[] CLASS_OF_UNITS = classes();

    static final int COUNT = BYTES.length;

    /** The number of blocks per page, by size class. */
    private static final int[] BLOCKS = blocks();

    /** The largest block. */
    public static final int BLOCK_BYTES_MAX = BYTES[COUNT - 1];

    private SizeClasses() {}

    /** The real size of a block for this many bytes. */
    public static int blockBytes(int bytes) {
        return BYTES[classOf(bytes)];
    }

    static int classOf(int bytes) {
        return bytes > PAGE_CAPACITY ? COUNT - 1 : CLASS_OF_UNITS[(bytes + 15) >>> 4];
    }

    static int bytesOf(int sizeClass) {
        return BYTES[sizeClass];
    }

    static int pagesOf(int sizeClass) {
        return sizeClass == COUNT - 1 ? 2 : 1;
    }

    static int blocksOf(int sizeClass) {
        return BLOCKS[sizeClass];
    }

    private static int[] sizes() {
        int[] sizes = new int[CLASSES_MAX];
        int count = 0;
        int last = 0;
        while (last < SMALL_BYTES_MAX) {
            last += 16;
            sizes[count++] = last;
        }
        int blocksPerPage = PAGE_CAPACITY / last;
        while (blocksPerPage > 1) {
            blocksPerPage--;
            // Skip to the largest size that is at most an eighth above the previous class.
            while (blocksPerPage > 1 && blockBytesFor(blocksPerPage - 1) <= last + last / 8) {
                blocksPerPage--;
            }
            last = blockBytesFor(blocksPerPage);
            sizes[count++] = last;
        }
        sizes[count++] = 2 * PagePool.PAGE_BYTES - HEADER_BYTES;
        return Arrays.copyOf(sizes, count);
    }

    private static int[] blocks() {
        int[] blocks = new int[COUNT];
        for (int i = 0; i < COUNT; i++) {
            blocks[i] = (pagesOf(i) * PagePool.PAGE_BYTES - HEADER_BYTES) / BYTES[i];
        }
        return blocks;
    }

    /** The largest multiple of 16 bytes that fits into a page this many times. */
    private static int blockBytesFor(int blocksPerPage) {
        return PAGE_CAPACITY / blocksPerPage & -16;
    }

    private static byte[] classes() {
        byte[] classes = new byte[(PAGE_CAPACITY >>> 4) + 1];
        int sizeClass = 0;
        for (int units = 0; units < classes.length; units++) {
            if (units << 4 > BYTES[sizeClass]) {
                sizeClass++;
            }
            classes[units] = (byte) sizeClass;
        }
        return classes;
    }
}
