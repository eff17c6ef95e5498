//! A compact list of the notifications that subscribers received for one write. Every trace has
//! one, so the common cases do not allocate.

use std::ops::Deref;

use crate::clock::Mono;

/// One notification of a write, received by one subscriber.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Receipt {
    /// Which subscriber, from 0.
    pub subscriber: u32,
    pub received: Mono,
}

/// Receipts in order of arrival. Stores up to one receipt inline.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Receipts(Storage);

#[derive(Debug, Clone, Default, PartialEq, Eq)]
enum Storage {
    #[default]
    None,
    One(Receipt),
    Many(Vec<Receipt>),
}

impl Receipts {
    pub(super) fn push(&mut self, receipt: Receipt) {
        match &mut self.0 {
            Storage::None => self.0 = Storage::One(receipt),
            Storage::One(first) => self.0 = Storage::Many(vec![*first, receipt]),
            Storage::Many(all) => all.push(receipt),
        }
    }

    /// Sorts by arrival time. The sort is stable.
    pub(super) fn sort(&mut self) {
        if let Storage::Many(all) = &mut self.0 {
            all.sort_by_key(|receipt| receipt.received);
        }
    }
}

impl Deref for Receipts {
    type Target = [Receipt];

    fn deref(&self) -> &[Receipt] {
        match &self.0 {
            Storage::None => &[],
            Storage::One(receipt) => std::slice::from_ref(receipt),
            Storage::Many(all) => all,
        }
    }
}

impl<'a> IntoIterator for &'a Receipts {
    type Item = &'a Receipt;
    type IntoIter = std::slice::Iter<'a, Receipt>;

    fn into_iter(self) -> Self::IntoIter {
        self.iter()
    }
}

impl FromIterator<Receipt> for Receipts {
    fn from_iter<I: IntoIterator<Item = Receipt>>(receipts: I) -> Self {
        let mut all = Self::default();
        receipts.into_iter().for_each(|receipt| all.push(receipt));
        all.sort();
        all
    }
}
