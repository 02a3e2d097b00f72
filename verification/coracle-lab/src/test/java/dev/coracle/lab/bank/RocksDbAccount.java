package dev.coracle.lab.bank;

import dev.coracle.node.StorageException;
import dev.coracle.rocksdb.RocksDbStateMachine;
import dev.coracle.scenarios.bank.AccountStateMachine;
import dev.coracle.scenarios.bank.BankBusinessLogic;
import dev.coracle.scenarios.bank.Booking;
import dev.coracle.scenarios.bank.Command;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** An account with one row for each line of its journal. */
final class RocksDbAccount extends RocksDbStateMachine<Command, List<Booking>> implements AccountStateMachine {
    private final BankBusinessLogic teller;

    RocksDbAccount(BankBusinessLogic teller) {
        this.teller = teller;
    }

    @Override
    public synchronized void open(Path directory) throws IOException, StorageException {
        teller.checkFiles();
        super.open(directory);
    }

    @Override
    public BankBusinessLogic teller() {
        return teller;
    }

    @Override
    public List<Booking> journal() {
        List<Booking> lines = new ArrayList<>();
        scan(new byte[0], (key, value) -> lines.add(Booking.CODEC.decode(value)));
        return lines;
    }

    @Override
    public void append(Booking booking) {
        put(ByteBuffer.allocate(Long.BYTES).putLong(booking.entry().index()).array(), Booking.CODEC.encode(booking));
    }
}
