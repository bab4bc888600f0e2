package io.synap.server.data.feed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.util.concurrent.DefaultEventExecutor;
import io.netty.util.concurrent.EventExecutor;
import io.synap.protocol.command.ApiDialect;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.replication.files.DiskFileStore;
import io.synap.replication.log.FsyncPolicy;
import io.synap.server.Eventually;
import io.synap.server.core.dispatch.FakeCommandCall;
import io.synap.server.core.dispatch.SubscriptionEvent;
import io.synap.server.core.dispatch.SubscriptionHandle;
import io.synap.server.core.dispatch.SubscriptionSink;
import io.synap.server.core.dispatch.SubscriptionSource;
import io.synap.server.core.value.JsonResultEncoder;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests live change subscriptions up to their sink. */
@Timeout(value = 60, unit = TimeUnit.SECONDS)
final class ChangeFeedClientSubscriptionTest {
    @TempDir
    @SuppressWarnings("NullAway.Init") // Injected by JUnit.
    private Path folder;

    @SuppressWarnings("NullAway.Init") // Set before each test.
    private ChangeFeedFixture node;

    private final EventExecutor loop = new DefaultEventExecutor();
    private final ChangeJsonWriter json = new ChangeJsonWriter();
    private final List<SubscriptionHandle> subscriptions = new ArrayList<>();

    @BeforeEach
    void open() throws IOException {
        node = new ChangeFeedFixture(
                folder, new DiskFileStore(), FsyncPolicy.OS, new ChangeFeedLimits(100, 4, 64 << 10));
    }

    @AfterEach
    void close() throws Exception {
        var _ = loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).await();
        node.close();
    }

    private KeyWatchSubscriptionSource keyWatch() {
        return new KeyWatchSubscriptionSource(new ClusterFeedPoller(node.feed, loop), node.newAccess(), json);
    }

    /** A client's connection, with as much capacity as the test gives. Its lists may be read from any thread. */
    private final class FakeOutlet implements SubscriptionSink {
        final List<String> sent = Collections.synchronizedList(new ArrayList<>());
        final AtomicInteger room = new AtomicInteger(Integer.MAX_VALUE);
        volatile @Nullable SynapException end;

        @Override
        public EventExecutor loop() {
            return loop;
        }

        @Override
        public int capacity() {
            return room.get();
        }

        @Override
        public void send(SubscriptionEvent event) {
            var _ = room.addAndGet(-event.credit());
            sent.add(new String(event.json(), StandardCharsets.UTF_8)
                    .replaceAll("\"cursor\":\"[^\"]+\"", "cursor")
                    .replaceAll("\"timestamp\":[0-9]+", "time")
                    .replace('"', '\''));
        }

        @Override
        public void flush(long awaitedPosition) {
            assertThat(awaitedPosition).isZero();
        }

        @Override
        public void end(SynapException reason) {
            end = reason;
        }

        void await(int count) {
            Eventually.until(() -> sent.size() >= count);
        }
    }

    /** Creates a command call from JSON arguments, which can select the hivellm/synap-compatible API. */
    private static FakeCommandCall call(String arguments) {
        boolean published = arguments.contains("'published':true");
        return new FakeCommandCall(arguments, published ? ApiDialect.SHORT : ApiDialect.REST);
    }

    private void onLoop(Runnable task) {
        var _ = loop.submit(task).syncUninterruptibly();
    }

    private String subscribe(SubscriptionSource source, String arguments, FakeOutlet outlet) {
        SubscriptionHandle subscription = source.open(call(arguments), outlet);
        JsonResultEncoder described = new JsonResultEncoder(256);
        described.beginObject();
        subscription.describe(described);
        described.endObject();
        onLoop(subscription::resume);
        subscriptions.add(subscription);
        return new String(described.toArray(), StandardCharsets.UTF_8).replace('"', '\'');
    }

    @Test
    void subscriberWithAKeyPatternReceivesTheChangesOfMatchingKeys() {
        FakeOutlet outlet = new FakeOutlet();
        FakeOutlet published = new FakeOutlet();
        FakeOutlet all = new FakeOutlet();
        assertThat(subscribe(keyWatch(), "{'keys':['user:*']}", outlet)).contains("'recovered':true");
        subscribe(keyWatch(), "{'keys':['user:*'],'published':true}", published);
        subscribe(
                new ChangeSubscriptionSource(new ClusterFeedPoller(node.feed, loop), json), "{'families':['kv']}", all);
        node.set("user:1", "Ann");
        node.set("other", "x");
        node.set("user:2", "Bo");
        outlet.await(2);
        published.await(2);
        all.await(3);
        assertThat(outlet.sent)
                .contains("'type':'change',cursor,'key':'user:1','event':'set','version':1,time,'value':'Ann'");
        assertThat(published.sent)
                .anyMatch(frame -> frame.startsWith("'type':'message',cursor,'message_id':'")
                        && frame.contains("'topic':'__watch@0__:user:1','payload':{'key':'user:1','event':'set',"
                                + "'version':1,'value':'Ann'},'metadata':{}"));
        assertThat(all.sent)
                .anyMatch(frame -> frame.startsWith(
                        "'type':'change',cursor,'family':'kv','operation':'set','name':'other','shard':"));
    }

    @Test
    void backpressureDelaysChangesWithoutLoss() {
        FakeOutlet outlet = new FakeOutlet();
        outlet.room.set(3);
        subscribe(new ChangeSubscriptionSource(new ClusterFeedPoller(node.feed, loop), json), "{}", outlet);
        for (int i = 0; i < 1_000; i++) {
            node.set("{a}" + i, "v".repeat(100));
        }
        outlet.await(3);
        SubscriptionHandle subscription = subscriptions.getFirst();
        onLoop(() -> {
            outlet.room.set(500);
            subscription.resume();
        });
        outlet.await(500);
        assertThat(outlet.sent.size()).isLessThanOrEqualTo(503);
        onLoop(() -> {
            outlet.room.set(Integer.MAX_VALUE);
            subscription.resume();
        });
        outlet.await(1_000);
        for (int i = 0; i < 1_000; i++) {
            assertThat(outlet.sent.get(i)).contains("'name':'{a}" + i + "'");
        }
        onLoop(subscription::close);
        Eventually.until(() -> node.feed.subscriberCount() == 0);
    }

    @Test
    void watchingKeyFromAGivenVersionDeliversOnlyLaterChanges() {
        node.set("k", "1");
        node.set("k", "2");
        node.set("k", "3");
        FakeOutlet outlet = new FakeOutlet();
        subscribe(keyWatch(), "{'keys':['k'],'from_version':1}", outlet);
        outlet.await(2);
        assertThat(outlet.sent).allMatch(frame -> frame.contains("'key':'k'")).hasSize(2);
        // As a browser comes back that was given the version in the address.
        String cursor = node.feed.latestPosition().cursor();
        node.set("k", "4");
        FakeOutlet back = new FakeOutlet();
        subscribe(keyWatch(), "{'keys':['k'],'from_version':1,'cursor':'" + cursor + "'}", back);
        back.await(1);
        assertThat(back.sent).hasSize(1);
        assertThatThrownBy(() -> keyWatch().open(call("{'keys':['k*'],'from_version':1}"), outlet))
                .isInstanceOfSatisfying(
                        SynapException.class,
                        refused -> assertThat(refused.code()).isEqualTo(ErrorCode.INVALID_ARGUMENT));
        assertThatThrownBy(() -> keyWatch().open(call("{'keys':['k'],'from_version':99}"), outlet))
                .hasMessageContaining("version");
        assertThatThrownBy(() -> keyWatch().open(call("{}"), outlet)).hasMessageContaining("keys");
    }

    @Test
    void expiredCursorIsReportedAndResumesAtTheOldestChange() {
        String cursor = node.feed.latestPosition().cursor();
        for (int i = 0; i < 3_000; i++) {
            node.set("{a}" + i, "v".repeat(50));
        }
        node.snapshotTwice();
        FakeOutlet outlet = new FakeOutlet();
        assertThat(subscribe(
                        new ChangeSubscriptionSource(new ClusterFeedPoller(node.feed, loop), json),
                        "{'cursor':'" + cursor + "'}",
                        outlet))
                .contains("'recovered':false");
        node.set("last", "v");
        Eventually.until(() -> List.copyOf(outlet.sent).stream().anyMatch(frame -> frame.contains("'last'")));
    }

    @Test
    void closingTheFeedEndsTheSubscription() {
        FakeOutlet outlet = new FakeOutlet();
        subscribe(new ChangeSubscriptionSource(new ClusterFeedPoller(node.feed, loop), json), "{}", outlet);
        Eventually.until(() -> node.feed.subscriberCount() == 1);
        node.feed.close();
        Eventually.until(() -> outlet.end != null);
    }
}
