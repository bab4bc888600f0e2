package io.synap.bench.system;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class LiveHeapHistogramTest {
    @Test
    void sumsLiveBytesAndListsClassesThatGrewSinceAnEarlierHistogram() {
        LiveHeapHistogram before =
                LiveHeapHistogram.parse(List.of("   1:  10  2048  [B (java.base@25)", "   2:  1  512  io.synap.Kept"));
        LiveHeapHistogram after = LiveHeapHistogram.parse(List.of(
                "4711:",
                " num     #instances         #bytes  class name (module)",
                "   1:             3         900000  [Ljdk.internal.vm.FillerElement; (java.base@25)",
                "   2:           200           8192  io.synap.Leaked",
                "   3:            20           4096  [B (java.base@25)",
                "   4:             1            512  io.synap.Kept",
                "Total           224         912800"));

        assertThat(after.bytes()).isEqualTo(12_800);
        assertThat(after.grownSince(before, 5)).containsExactly("io.synap.Leaked +8 KiB", "[B +2 KiB");
    }
}
