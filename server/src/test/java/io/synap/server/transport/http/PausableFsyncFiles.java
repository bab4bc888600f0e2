package io.synap.server.transport.http;

import io.synap.replication.files.DiskFileStore;
import io.synap.replication.files.FileHandle;
import io.synap.replication.files.FileStore;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.concurrent.CountDownLatch;

/** Files whose fsyncs block while a test pauses them. Thread-safe. */
public final class PausableFsyncFiles {
    private volatile CountDownLatch held = new CountDownLatch(0);

    public void hold() {
        held = new CountDownLatch(1);
    }

    public void release() {
        held.countDown();
    }

    public FileStore files() {
        return held(FileStore.class, new DiskFileStore());
    }

    private <T> T held(Class<T> type, T real) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (_, method, arguments) -> {
                    if (method.getName().equals("sync")) {
                        held.await();
                    }
                    try {
                        Object result = method.invoke(real, arguments);
                        return result instanceof FileHandle file ? held(FileHandle.class, file) : result;
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                }));
    }
}
