package io.synap.engine;

import io.synap.engine.image.CopyOnWriteUnit;
import io.synap.engine.image.CopyOnWriteUnitRegistry;
import io.synap.engine.image.ShardImageBuffer;
import io.synap.engine.image.ShardImageItemWriter;
import io.synap.engine.memory.KeyHash;
import io.synap.protocol.operation.OperationType;
import io.synap.protocol.operation.ShardControlOperation.Hold;
import io.synap.protocol.tiering.RunId;
import io.synap.protocol.tiering.RunStore;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

/** The runs whose files must stay while a shard arrives, although no room refers to them yet. Confined to the shard's lock. */
final class ArrivingRunHolds {
    private static final byte[] NO_NAME = {};

    private final Supplier<RunStore> store;
    private final CopyOnWriteUnitRegistry units;
    private final Set<RunId> held = new HashSet<>();
    private final List<Page> pages = new ArrayList<>();

    ArrivingRunHolds(Supplier<RunStore> store, CopyOnWriteUnitRegistry units) {
        this.store = store;
        this.units = units;
    }

    private static final class Page extends CopyOnWriteUnit {
        private final List<RunId> runs;

        Page(List<RunId> runs) {
            this.runs = runs;
        }

        @Override
        protected long imageBytes() {
            return ShardImageBuffer.itemBytes(0, 0, (long) runs.size() * Hold.RUN_BYTES);
        }

        @Override
        protected void writeTo(ShardImageBuffer target) {
            ShardImageItemWriter item = target.begin(0, OperationType.HOLD_ITEM, NO_NAME);
            runs.forEach(run -> item.putLongs(run.high(), run.low()));
            target.end(item);
        }
    }

    void add(List<RunId> runs) {
        List<RunId> added = runs.stream().filter(held::add).toList();
        if (!added.isEmpty()) {
            added.forEach(store.get()::reserve);
            Page page = new Page(added);
            pages.add(page);
            units.add(page);
        }
    }

    /** Called after the units of the shard were cleared. */
    void registerUnits() {
        pages.forEach(units::add);
    }

    void clear() {
        held.forEach(run -> store.get().unreserve(run));
        held.clear();
        pages.forEach(units::beforeChange);
        pages.forEach(units::remove);
        pages.clear();
    }

    /** It does not depend on the order, and does not change without holds. */
    long digest(long from) {
        return from
                + held.stream()
                        .mapToLong(run -> KeyHash.mix(run.high(), run.low()))
                        .sum();
    }
}
