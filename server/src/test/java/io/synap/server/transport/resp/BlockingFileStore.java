package io.synap.server.transport.resp;

import io.synap.replication.files.DiskFileStore;
import io.synap.replication.files.FileHandle;
import io.synap.replication.files.FileStore;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.concurrent.locks.ReentrantReadWriteLock;

/** A file store whose writes and fsyncs can be blocked. */
public final class BlockingFileStore {
    private final ReentrantReadWriteLock gate = new ReentrantReadWriteLock();

    /** Lets every write and sync wait until {@link #release}, which is to be called on the same thread. */
    public void hold() {
        gate.writeLock().lock();
    }

    public void release() {
        gate.writeLock().unlock();
    }

    public FileStore store() {
        DiskFileStore disk = new DiskFileStore();
        return proxy(FileStore.class, (method, arguments) -> {
            Object result = invoke(method, disk, arguments);
            return result instanceof FileHandle file ? held(file) : result;
        });
    }

    private FileHandle held(FileHandle file) {
        return proxy(FileHandle.class, (method, arguments) -> {
            if (!method.getName().equals("sync") && !method.getName().equals("write")) {
                return invoke(method, file, arguments);
            }
            gate.readLock().lock();
            try {
                return invoke(method, file, arguments);
            } finally {
                gate.readLock().unlock();
            }
        });
    }

    private interface Call {
        Object of(Method method, Object[] arguments) throws Throwable;
    }

    @SuppressWarnings("ReferenceEquality") // A proxy equals only itself, which its target cannot recognize.
    private static <T> T proxy(Class<T> type, Call call) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(),
                new Class<?>[] {type},
                (self, method, arguments) ->
                        method.getName().equals("equals") ? self == arguments[0] : call.of(method, arguments)));
    }

    private static Object invoke(Method method, Object target, Object[] arguments) throws Throwable {
        try {
            return method.invoke(target, arguments);
        } catch (InvocationTargetException e) {
            throw e.getCause();
        }
    }
}
