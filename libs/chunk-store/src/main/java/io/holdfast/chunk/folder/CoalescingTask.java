package io.holdfast.chunk.folder;

/** A task that runs on request, in one thread at a time. A request during a run causes one more run. Thread-safe. */
final class CoalescingTask {
    private final String name;
    private final boolean beside;
    private final Runnable work;
    private boolean wanted;
    private boolean working;

    /**
     * @param async true to run on a thread of its own, which exits when idle; false to run on the first requesting thread
     * @param work must not throw
     */
    CoalescingTask(String name, boolean beside, Runnable work) {
        this.name = name;
        this.beside = beside;
        this.work = work;
    }

    void ask() {
        synchronized (this) {
            wanted = true;
            if (working) {
                return;
            }
            working = true;
        }
        if (beside) {
            Thread.ofPlatform().daemon().name(name).start(this::workWhileWanted);
        } else {
            workWhileWanted();
        }
    }

    private void workWhileWanted() {
        while (takeRequest()) {
            work.run();
        }
    }

    private synchronized boolean takeRequest() {
        working = wanted;
        wanted = false;
        notifyAll();
        return working;
    }

    synchronized void await() throws InterruptedException {
        while (working) {
            wait();
        }
    }
}
