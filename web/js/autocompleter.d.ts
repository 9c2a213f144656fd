// SPDX-License-Identifier: BSD-3-Clause
//
// The library in web/vendor/autocompleter, as far as the console uses it. Only for the type checker.

declare const autocomplete: {
    (settings: {
        input: HTMLInputElement;
        container: HTMLElement;
        minLength: number;
        preventSubmit: number;
        fetch(text: string, update: (offers: Offer[]) => void, trigger: number, cursor: number): void;
        render(offer: Offer): Element;
        onSelect(offer: Offer): void;
    }): void;
    PreventSubmit: {Always: number};
};
