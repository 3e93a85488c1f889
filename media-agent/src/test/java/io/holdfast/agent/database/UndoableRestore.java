package io.holdfast.agent.database;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.holdfast.agent.database.ClientMachine.Backup;
import io.holdfast.agent.proto.v1.JobOrder;
import io.holdfast.agent.proto.v1.RestoreOrder;
import io.holdfast.agent.service.AgentFixture;
import io.holdfast.common.Waits;
import io.holdfast.standard.EndReason;
import io.holdfast.standard.UndoCopy;
import java.util.function.Consumer;

/** A restore over existing data, as a node orders it: once, and again after the undo copy that it has asked for. */
record UndoableRestore(ClientMachine machine, String target, ByteString job, Backup copy) {
    static UndoableRestore of(ClientMachine machine, Backup backup, String target) {
        return of(machine, backup, target, _ -> {});
    }

    private static UndoableRestore of(
            ClientMachine machine, Backup backup, String target, Consumer<RestoreOrder.Builder> how) {
        JobOrder.Builder restore =
                machine.restoreOrder(backup, target, how.andThen(ClientMachine::overwrite)).toBuilder();
        restore.getRestoreBuilder().setUndo(RestoreOrder.Undo.REQUIRED);
        AgentFixture.Run first = machine.fixture.run(restore.build());
        assertThat(EndReason.ofWord(first.outcome.getReason()))
                .as(first.outcome.getMessage())
                .isEqualTo(EndReason.UNSAVED);
        machine.fixture.acknowledge(restore.getJob());

        JobOrder.Builder save = machine.order(target);
        save.getBackupBuilder().setLevel(UndoCopy.LEVEL).setUndoOf(restore.getJob());
        Backup copy = new Backup(save.build(), machine.fixture.run(save.build())).complete();

        restore.getRestoreBuilder().setUndo(RestoreOrder.Undo.SAVED);
        ClientMachine.complete(machine.fixture.run(restore.build()));
        return new UndoableRestore(machine, target, restore.getJob(), copy);
    }

    UndoableRestore undo() {
        return of(machine, copy, target, order -> order.setUndoes(job));
    }

    /** Lets more than a week pass for the agent, which then deletes what it has kept aside. */
    void expire() throws Exception {
        machine.sh("touch -d '9 days ago' agent/undo/*");
        machine.fixture.service.close();
        machine.fixture.agentHost.close();
        machine.fixture.startAgent();
        Waits.await().until(() -> machine.sh("ls agent/undo").isEmpty());
    }
}
