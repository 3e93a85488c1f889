package io.holdfast.chunk.folder;

/** A task that runs on request, in one thread at a time. A request during a run causes one more run. Thread-safe. */
final class CoalescingTask {
    private final String threadName;
    private final boolean async;
    private final Runnable work;
    private boolean requested;
    private boolean running;

    /**
     * @param async true to run on a thread of its own, which exits when idle; false to run on the first requesting thread
     * @param work must not throw
     */
    CoalescingTask(String threadName, boolean async, Runnable work) {
        this.threadName = threadName;
        this.async = async;
        this.work = work;
    }

    void request() {
        synchronized (this) {
            requested = true;
            if (running) {
                return;
            }
            running = true;
        }
        if (async) {
            Thread.ofPlatform().daemon().name(threadName).start(this::runWhileRequested);
        } else {
            runWhileRequested();
        }
    }

    private void runWhileRequested() {
        while (takeRequest()) {
            work.run();
        }
    }

    private synchronized boolean takeRequest() {
        running = requested;
        requested = false;
        notifyAll();
        return running;
    }

    synchronized void awaitIdle() throws InterruptedException {
        while (running) {
            wait();
        }
    }
}
