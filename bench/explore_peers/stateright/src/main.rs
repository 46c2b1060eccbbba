//! The model of two_phase_commit.py for Stateright: `two-phase-commit MANAGERS THREADS bfs|dfs`.
//! A state is a few integers, so that copying and hashing it cost as little as possible.

use stateright::{Checker, Model, Property};

#[derive(Clone, Copy, Debug, Default, Hash, PartialEq)]
enum Decision {
    #[default]
    Open,
    Commit,
    Abort,
}

/// Sets of managers, a bit for each. A manager that is not prepared, committed or aborted is working.
#[derive(Clone, Copy, Debug, Default, Hash, PartialEq)]
struct State {
    prepared: u16,
    committed: u16,
    aborted: u16,
    sent: u16,
    received: u16,
    decision: Decision,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Action {
    ReceivePrepared(u16),
    Decide(Decision),
    Prepare(u16),
    Commit(u16),
    Abort(u16),
}

struct TwoPhaseCommit {
    managers: u32,
}

impl Model for TwoPhaseCommit {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![State::default()]
    }

    fn actions(&self, s: &State, actions: &mut Vec<Action>) {
        if s.decision == Decision::Open {
            actions.push(Action::Decide(Decision::Abort));
            if s.received.count_ones() == self.managers {
                actions.push(Action::Decide(Decision::Commit));
            }
        }
        for r in (0..self.managers).map(|number| 1 << number) {
            if (s.prepared | s.committed | s.aborted) & r == 0 {
                actions.extend([Action::Prepare(r), Action::Abort(r)]);
            }
            match s.decision {
                Decision::Open if s.sent & r != 0 => actions.push(Action::ReceivePrepared(r)),
                Decision::Open => {}
                Decision::Commit => actions.push(Action::Commit(r)),
                Decision::Abort => actions.push(Action::Abort(r)),
            }
        }
    }

    fn next_state(&self, &s: &State, action: Action) -> Option<State> {
        Some(match action {
            Action::ReceivePrepared(r) => State { received: s.received | r, ..s },
            Action::Decide(decision) => State { decision, ..s },
            Action::Prepare(r) => State { prepared: s.prepared | r, sent: s.sent | r, ..s },
            Action::Commit(r) => State { prepared: s.prepared & !r, aborted: s.aborted & !r, committed: s.committed | r, ..s },
            Action::Abort(r) => State { prepared: s.prepared & !r, committed: s.committed & !r, aborted: s.aborted | r, ..s },
        })
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::<Self>::always("consistent", |_, s| s.committed == 0 || s.aborted == 0)]
    }
}

fn main() {
    let arguments: Vec<String> = std::env::args().collect();
    let [_, managers, threads, order] = &arguments[..] else {
        panic!("usage: two-phase-commit MANAGERS THREADS bfs|dfs");
    };
    let model = TwoPhaseCommit { managers: managers.parse().expect("MANAGERS is a number") };
    let builder = model.checker().threads(threads.parse().expect("THREADS is a number"));
    if order == "bfs" {
        report(builder.spawn_bfs().join())
    } else {
        report(builder.spawn_dfs().join())
    }
}

fn report(checker: impl Checker<TwoPhaseCommit>) {
    checker.assert_properties();
    println!("{} states, {} transitions", checker.unique_state_count(), checker.state_count() - 1);
    // Freeing the tables is not part of the search.
    std::process::exit(0);
}
