package io.holdfast.chunk.folder;

/** A task that runs on request, in one thread at a time. A request during a run causes one more run. Thread-safe. */
final class CoalescingTask {
    private final String name;
    private final boolean beside;
    private final Runnable work;
    private boolean wanted;
    private boolean working;

    /**
     * @param beside true for a thread of that name, which ends when nothing is wanted; false for the thread that asks first
     * @param work does not throw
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

    /** Waits until all that was asked for is done. */
    synchronized void await() throws InterruptedException {
        while (working) {
            wait();
        }
    }
}
