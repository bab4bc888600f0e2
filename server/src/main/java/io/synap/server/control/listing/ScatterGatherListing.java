package io.synap.server.control.listing;

import io.synap.engine.Shard;
import io.synap.protocol.operation.Bytes;
import io.synap.server.cluster.sharding.ShardGroupRpcClient;
import io.synap.server.cluster.sharding.ShardGroupRpcCodec;
import io.synap.server.core.command.ResourceAccessFilter;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.ListPagination;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.topology.ScatterGather;
import io.synap.server.core.value.JsonResultEncoder;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.ResultEncoder;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Lists sorted names, such as those of queues, by scatter-gather over the shard groups. Each leader returns the first
 * names of its shards, and the coordinating server merges them. Immutable, thread-safe.
 *
 * @param kind the name of the RPC
 */
public record ScatterGatherListing(String kind, Names names, Description description) {

    /** Reads a shard that is locked. */
    @FunctionalInterface
    public interface Names {
        /** The first names after this one, in the order of their unsigned bytes. */
        List<Bytes> after(Shard shard, byte @Nullable [] name, int most);
    }

    /** Reads a shard that is locked. */
    @FunctionalInterface
    public interface Description {
        /** For lists that have only names. */
        Description NONE = (access, name, out) -> Bytes.EMPTY;

        /**
         * Writes the element of the list for a name in the open shard.
         *
         * @return a further name that the client must be allowed to use, or an empty one; null if it does not exist any more
         */
        @Nullable
        Bytes write(ShardAccessor access, NativeByteString name, ResultEncoder out);
    }

    /**
     * A page, filtered by permissions.
     *
     * @param last the name that the next page follows; null if there is none
     */
    private record Page(List<Item> items, @Nullable Bytes last) {
        List<Bytes> names() {
            return items.stream().map(Item::name).toList();
        }

        @Nullable
        String cursor() {
            return last == null ? null : Base64.getUrlEncoder().withoutPadding().encodeToString(last.toArray());
        }
    }

    private record Item(Bytes name, boolean exists, Bytes further, Bytes json) {}

    private static final Comparator<Bytes> BY_NAME = Comparator.comparing(Bytes::toArray, Arrays::compareUnsigned);
    private static final int STEP_NAMES = 4_096;

    /** The names of the first elements. */
    public static <T> List<Bytes> first(Iterable<T> all, Function<T, byte[]> name, int most) {
        List<Bytes> names = new ArrayList<>();
        for (Iterator<T> each = all.iterator(); names.size() < most && each.hasNext(); ) {
            names.add(Bytes.of(name.apply(each.next())));
        }
        return names;
    }

    /** Registers this group's RPC handler. */
    public void serve(ShardGroupRpcClient rpcClient) {
        rpcClient.onShards(kind, this::answer);
    }

    private void answer(ShardAccessor access, long shards, DataInputStream question, DataOutputStream out)
            throws IOException {
        byte[] after = ShardGroupRpcCodec.bytes(question);
        int most = question.readInt();
        NavigableSet<Bytes> first = new TreeSet<>(BY_NAME);
        for (long rest = shards; rest != 0; rest &= rest - 1) {
            try {
                Shard shard = access.openAt(Long.numberOfTrailingZeros(rest));
                first.addAll(names.after(shard, after.length == 0 ? null : after, most));
            } finally {
                access.close();
            }
            while (first.size() > most) {
                var _ = first.pollLast();
            }
        }
        NativeByteString name = new NativeByteString();
        JsonResultEncoder json = new JsonResultEncoder(256);
        out.writeInt(first.size());
        for (Bytes each : first) {
            json.clear();
            Bytes further;
            try {
                var _ = access.open(name.set(each.toArray()).address(), name.length());
                further = description.write(access, name, json);
            } finally {
                access.close();
            }
            ShardGroupRpcCodec.write(out, each.toArray());
            out.writeBoolean(further != null);
            ShardGroupRpcCodec.write(out, further == null ? new byte[0] : further.toArray());
            ShardGroupRpcCodec.write(out, json.toArray());
        }
    }

    /** A page that ends with a name that the client may see, see {@link ResourceAccessFilter#filter}. */
    private Page fill(ScatterGather.Shards shards, ResourceAccessFilter allowed, @Nullable Bytes after, int limit)
            throws IOException, InterruptedException {
        List<Item> items = new ArrayList<>();
        Bytes from = after;
        do {
            Page part = gather(shards, allowed, from, allowed.isAll() ? limit : Math.max(limit, STEP_NAMES));
            items.addAll(part.items());
            from = part.last();
        } while (from != null && items.size() < limit);
        return items.size() < limit
                ? new Page(items, null)
                : new Page(items.subList(0, limit), items.get(limit - 1).name());
    }

    private Page gather(ScatterGather.Shards shards, ResourceAccessFilter allowed, @Nullable Bytes after, int limit)
            throws IOException, InterruptedException {
        byte[] question = ShardGroupRpcCodec.bytes(out -> {
            ShardGroupRpcCodec.write(out, after == null ? new byte[0] : after.toArray());
            out.writeInt(limit);
        });
        List<Item> all = new ArrayList<>();
        for (DataInputStream in : shards.ask(kind, -1L, question)) {
            for (int left = in.readInt(); left > 0; left--) {
                all.add(new Item(
                        Bytes.of(ShardGroupRpcCodec.bytes(in)),
                        in.readBoolean(),
                        Bytes.of(ShardGroupRpcCodec.bytes(in)),
                        Bytes.of(ShardGroupRpcCodec.bytes(in))));
            }
        }
        all.sort(Comparator.comparing(Item::name, BY_NAME));
        NativeByteString text = new NativeByteString();
        List<Item> shown = all.stream()
                .limit(limit)
                .filter(each ->
                        each.exists() && allowed.contains(text.set(each.name().toArray())))
                .filter(each -> each.further().length() == 0
                        || allowed.contains(text.set(each.further().toArray())))
                .toList();
        return new Page(shown, all.size() < limit ? null : all.get(limit - 1).name());
    }

    private CompletionStage<Page> start(CommandCall call, ShardAccessor access, @Nullable Bytes after, int limit) {
        ResourceAccessFilter allowed = call.allowed();
        return access.groups().scatterGather().start(shards -> fill(shards, allowed, after, limit));
    }

    /** Answers with a {@link ListPagination} of the descriptions. */
    public void page(CommandCall call, ShardAccessor access, @Nullable Bytes after, int limit) {
        call.await(start(call, access, after, limit), page -> {
            ResultEncoder out = ListPagination.begin(call);
            page.items().forEach(each -> out.verbatim(each.json().toArray()));
            ListPagination.end(out, limit, page.cursor());
        });
    }

    /** Answers with the names of a page and its cursor. */
    public void names(
            CommandCall call,
            ShardAccessor access,
            @Nullable Bytes after,
            int limit,
            BiConsumer<List<Bytes>, @Nullable String> reply) {
        call.await(start(call, access, after, limit), page -> reply.accept(page.names(), page.cursor()));
    }

    /** Answers with all names. */
    public void all(CommandCall call, ShardAccessor access, Consumer<List<Bytes>> reply) {
        ResourceAccessFilter allowed = call.allowed();
        call.await(access.groups().scatterGather().start(shards -> gatherAll(shards, allowed)), reply);
    }

    private List<Bytes> gatherAll(ScatterGather.Shards shards, ResourceAccessFilter allowed)
            throws IOException, InterruptedException {
        ScatterGatherNames all = new ScatterGatherNames();
        Bytes after = null;
        do {
            Page page = gather(shards, allowed, after, STEP_NAMES);
            page.names().forEach(all::add);
            after = page.last();
        } while (after != null);
        return all.list();
    }
}
