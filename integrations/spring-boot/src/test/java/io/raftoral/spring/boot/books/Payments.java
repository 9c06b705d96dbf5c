package io.raftoral.spring.boot.books;

import org.springframework.data.jpa.repository.JpaRepository;

/** A repository whose methods join the transaction that they are called in. */
public interface Payments extends JpaRepository<Payment, String> {}
