package io.synap.server.lifecycle.family;

import io.synap.protocol.command.CommandSpec;
import io.synap.server.core.account.AccountDescriptors;
import io.synap.server.core.account.ConnectionDescriptors;
import io.synap.server.core.admin.ClusterDescriptors;
import io.synap.server.core.admin.PerformanceDescriptors;
import io.synap.server.core.admin.ServerDescriptors;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.core.extension.ExtensionRegistry;
import io.synap.server.data.collection.HashDescriptors;
import io.synap.server.data.collection.ListDescriptors;
import io.synap.server.data.collection.SetDescriptors;
import io.synap.server.data.collection.bits.BitmapDescriptors;
import io.synap.server.data.collection.json.CollectionDescriptors;
import io.synap.server.data.script.ScriptDescriptors;
import io.synap.server.data.collection.json.TransactionDescriptors;
import io.synap.server.data.collection.sorted.GeoDescriptors;
import io.synap.server.data.collection.sorted.SortedSetDescriptors;
import io.synap.server.data.feed.ChangeFeedDescriptors;
import io.synap.server.data.kv.KeyDescriptors;
import io.synap.server.data.kv.KvValueDescriptors;
import io.synap.server.data.presence.PresenceDescriptors;
import io.synap.server.data.pubsub.PubSubDescriptors;
import io.synap.server.data.queue.QueueDescriptors;
import io.synap.server.data.stream.SharedGroupDescriptors;
import io.synap.server.data.stream.StreamDescriptors;
import io.synap.server.data.topic.TopicDescriptors;
import java.util.List;
import java.util.stream.Stream;

/** The one list of the features' commands, in the order of COMMAND. Stateless. */
public final class ServerFeatures implements CommandCatalogue.Source {
    @Override
    public List<CommandSpec> commands() {
        return Stream.of(
                        KvValueDescriptors.ALL,
                        KeyDescriptors.ALL,
                        CollectionDescriptors.with(List.of(
                                HashDescriptors.ALL,
                                SetDescriptors.ALL,
                                SortedSetDescriptors.ALL,
                                GeoDescriptors.ALL,
                                ListDescriptors.ALL,
                                BitmapDescriptors.ALL,
                                ScriptDescriptors.ALL)),
                        TransactionDescriptors.ALL,
                        StreamDescriptors.ALL,
                        SharedGroupDescriptors.ALL,
                        TopicDescriptors.ALL,
                        QueueDescriptors.ALL,
                        PubSubDescriptors.ALL,
                        PresenceDescriptors.ALL,
                        ChangeFeedDescriptors.ALL,
                        ConnectionDescriptors.ALL,
                        ServerDescriptors.ALL,
                        ClusterDescriptors.ALL,
                        AccountDescriptors.ALL,
                        PerformanceDescriptors.ALL,
                        ExtensionRegistry.commands())
                .flatMap(List::stream)
                .toList();
    }
}
