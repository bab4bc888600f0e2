package io.synap.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.replication.files.SimulatedFileStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that a member's Raft replies acknowledge only state that is on its disk. */
final class DurableRepliesTest {

    private final SimulatedFileStore files = new SimulatedFileStore();
    private final List<Path> synced = new ArrayList<>();
    private long millis;

    @TempDir
    Path data;

    private static AppendEntriesReplyProto confirms(long entry, long agreed) {
        return AppendEntriesReplyProto.newBuilder()
                .setResult(AppendResult.SUCCESS)
                .setMatchIndex(entry)
                .setNextIndex(entry + 1)
                .setFollowerCommit(agreed)
                .build();
    }

    @Test
    void appendReplyDoesNotAcknowledgeUnflushedEntries() {
        assertThat(DurableRaftReplyInterceptor.limitToFlushed(confirms(9, 5), 9, 5))
                .isEqualTo(confirms(9, 5));
        AppendEntriesReplyProto reply = DurableRaftReplyInterceptor.limitToFlushed(confirms(9, 5), 7, 5);
        assertThat(reply.getResult()).isEqualTo(AppendResult.INCONSISTENCY);
        assertThat(reply.getNextIndex()).isEqualTo(8);
    }

    @Test
    void reportedCommitIndexIsCappedAtFlushedIndex() {
        assertThat(DurableRaftReplyInterceptor.limitToFlushed(confirms(-1, 20), 7, 7))
                .isEqualTo(confirms(-1, 7));
    }

    private Path current() {
        return data.resolve("consensus/group/current");
    }

    private RaftDirectorySyncer open() throws IOException {
        Files.createDirectories(current());
        files.failSyncs(path -> !synced.add(path));
        return new RaftDirectorySyncer(files, current(), () -> TimeUnit.MILLISECONDS.toNanos(millis));
    }

    @Test
    void raftStorageDirectoryAndItsParentsAreFsyncedOnOpen() throws IOException {
        var _ = open();
        assertThat(synced).containsExactly(data.resolve("consensus/group"), data.resolve("consensus"), data);
    }

    @ParameterizedTest
    @CsvSource({"1001, 21", "1000, 2001"})
    void raftDirectoryIsNotFsyncedAgainOnceItIsKnownToBeUnchanged(long time, long tick) throws IOException {
        RaftDirectorySyncer folder = open();
        for (int change = 1; change <= 2; change++) {
            Files.setLastModifiedTime(current(), FileTime.fromMillis(time * change));
            synced.clear();
            for (long later : new long[] {0, tick - 1, 1, 1, 60_000}) {
                millis += later;
                folder.sync();
            }
            assertThat(synced).containsExactly(current(), current(), current());
        }
    }

    @Test
    void failedDirectorySyncIsRetriedOnNextCall() throws IOException {
        RaftDirectorySyncer folder = open();
        assertThatCode(folder::sync).doesNotThrowAnyException();
        files.failSyncs(path -> true);
        millis += 60_000;
        assertThatThrownBy(folder::sync).isInstanceOf(IOException.class);
        assertThatThrownBy(folder::sync).isInstanceOf(IOException.class);
    }
}
