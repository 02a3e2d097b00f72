package dev.coracle.scenarios.bank;

import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;

/** A bank account that keeps its journal in memory. */
public final class InMemoryAccount implements AccountStateMachine {
    private final BankBusinessLogic teller;
    private List<Booking> journal = new ArrayList<>();

    public InMemoryAccount(BankBusinessLogic teller) {
        this.teller = teller;
    }

    @Override
    public BankBusinessLogic teller() {
        return teller;
    }

    @Override
    public List<Booking> journal() {
        return journal;
    }

    @Override
    public void append(Booking booking) {
        journal.add(booking);
    }

    @Override
    public PinnedState snapshot() {
        List<Booking> pinned = List.copyOf(journal);
        return out -> out.write(Booking.LIST.encode(pinned));
    }

    @Override
    public void restore(InputStream in) throws IOException {
        teller.checkFiles();
        journal = new ArrayList<>(Booking.LIST.decode(in.readAllBytes()));
    }
}
